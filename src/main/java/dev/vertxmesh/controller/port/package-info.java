/**
 * Internal: the dependencies of a controller's parts: its node, the registry, the quorum, a
 * read-only view of the mesh, and the interfaces through which they report.
 */
package dev.vertxmesh.controller.port;
