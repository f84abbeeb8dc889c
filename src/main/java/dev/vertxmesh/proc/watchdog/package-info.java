/**
 * Internal: watches that run on threads of their own, so that they work while every event loop is
 * blocked: of the event loops, and of the host's quorum lease.
 */
package dev.vertxmesh.proc.watchdog;
