/**
 * Internal: launches, watches and terminates operating-system processes. The host and a process
 * share a Unix-domain socket, so each notices at once when the other is gone. An exit is reported
 * once, and the descendants of the process are then killed. Pid files let the next run of a host
 * find orphans.
 */
package dev.vertxmesh.runtime.process;
