/**
 * Internal: the host agent, one per host. It launches procs for controllers with limited
 * concurrency, and refuses requests that its configuration does not allow. It watches the
 * processes, reports each change to the controllers, and collects evidence when one exits (exit
 * code, last output, out of memory). It stops its procs when it shuts down, and terminates the
 * orphans of an earlier run when it starts.
 */
package dev.vertxmesh.host;
