/**
 * Internal: the state that the parts of a host share: its options, its registration, its procs and
 * its uploaded jars.
 */
package dev.vertxmesh.host.state;
