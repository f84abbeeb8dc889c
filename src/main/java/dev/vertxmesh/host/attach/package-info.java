/**
 * Internal: a proc's link to its host. A proc is not a member of the cluster: its {@link
 * dev.vertxmesh.host.attach.AttachedClusterManager} asks the host's {@link
 * dev.vertxmesh.host.attach.AttachedNodes} for addresses, membership, and clustered maps, counters
 * and locks.
 */
package dev.vertxmesh.host.attach;
