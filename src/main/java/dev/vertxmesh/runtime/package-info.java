/** Internal: the timers, leases, state reports and tracing that agents and controllers share. */
package dev.vertxmesh.runtime;
