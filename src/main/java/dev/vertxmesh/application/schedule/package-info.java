/** Internal: the jobs of {@code Mesh.schedule}, each of which runs on a singleton. */
package dev.vertxmesh.application.schedule;
