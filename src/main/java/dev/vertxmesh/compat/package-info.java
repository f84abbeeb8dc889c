/** Internal: what exists only for the nodes and the records of earlier releases. */
package dev.vertxmesh.compat;
