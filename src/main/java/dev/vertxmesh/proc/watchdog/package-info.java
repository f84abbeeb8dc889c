/**
 * Internal: the watchdogs of blocked threads and of the host's quorum lease. They have threads of
 * their own, so they work while every event loop is blocked.
 */
package dev.vertxmesh.proc.watchdog;
