/** Internal: what the agents of hosts, procs and meshes share. */
package dev.vertxmesh.agent;
