/**
 * Internal: actors that follow their procs: the listing that a proc mesh publishes, and both sides
 * of a replacement.
 */
package dev.vertxmesh.controller.follow;
