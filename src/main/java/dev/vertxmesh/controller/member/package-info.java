/**
 * Internal: the parts of a controller that differ between meshes of hosts, procs and actors. They
 * map ranks to members, observe the members, and start and stop instances.
 */
package dev.vertxmesh.controller.member;
