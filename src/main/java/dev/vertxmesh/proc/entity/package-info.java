/** Internal: the shards of {@code Mesh.onDemand}, which start and stop a verticle for each id. */
package dev.vertxmesh.proc.entity;
