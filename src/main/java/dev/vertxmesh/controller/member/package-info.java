/**
 * Internal: what differs between hosts, procs and actors: their shape, how they are observed, and
 * the steps that start and stop them.
 */
package dev.vertxmesh.controller.member;
