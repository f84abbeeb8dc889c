/**
 * Builds the clustered Vertx of each kind of node (host, proc, client), starts what runs on it, and
 * stops that in the opposite order. A start has a deadline, and fails with a message that says what
 * to check. Hosts remove the registry entries of nodes that have left. {@code mesh:host} and other
 * short names deploy the verticles of this package in an existing cluster.
 *
 * <p><b>Not API</b>, except for {@link dev.vertxmesh.node.ClientNode}, {@link
 * dev.vertxmesh.node.ClusteredVertx}, {@link dev.vertxmesh.node.ClusterOptions} and {@link
 * dev.vertxmesh.node.HostVerticle}: it may change with any version.
 */
package dev.vertxmesh.node;
