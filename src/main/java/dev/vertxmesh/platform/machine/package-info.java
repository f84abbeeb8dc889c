/**
 * What the operating system knows about this machine: its addresses, its routes and its processes.
 * Internal: it may change with any version.
 */
package dev.vertxmesh.platform.machine;
