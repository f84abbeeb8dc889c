/**
 * Internal: the host agent, one for each host. It starts procs when a controller asks for them, a
 * few at a time, and refuses what its own configuration does not allow. It watches the processes,
 * reports each change to the controllers, collects the evidence when one ends (exit code, last
 * output, lack of memory), and ends them all before it ends itself. What an earlier run of the same
 * host left behind is ended at the start.
 */
package dev.vertxmesh.host;
