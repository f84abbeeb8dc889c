/** Internal: polls the agents of a mesh, and finds the nodes that are lost. */
package dev.vertxmesh.controller.watch;
