/**
 * Watches that run on threads of their own, so that they work while every event loop is blocked: of
 * the event loops, and of the host's quorum lease.
 *
 * <p><b>Not API</b>: it may change with any version.
 */
package dev.vertxmesh.proc.watchdog;
