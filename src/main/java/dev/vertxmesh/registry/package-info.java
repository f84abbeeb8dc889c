/**
 * The state that the cluster shares, as JSON in Hazelcast maps, and who its members are. No event
 * loop waits for Hazelcast, and no entry is replaced by an older one.
 *
 * <p><b>Not API</b>, except for the records of hosts, procs and meshes: it may change with any
 * version.
 */
package dev.vertxmesh.registry;
