/**
 * Internal: the part of a controller that makes the ranks of a mesh follow the application's keys.
 */
package dev.vertxmesh.controller.keys;
