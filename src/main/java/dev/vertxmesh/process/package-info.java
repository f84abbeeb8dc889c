/**
 * Internal: starts, watches and ends operating-system processes; no other package starts any. Host
 * and process share a Unix-domain socket: each notices at once when the other is gone. An end is
 * reported once, when the process has exited, and then all that it started is ended too. A file
 * with pid, token and the launcher's start lets the next run of a host find what was left.
 */
package dev.vertxmesh.process;
