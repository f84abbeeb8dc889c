/**
 * Metrics of a node, each declared once; Micrometer is behind an interface of the agents. The
 * series of terminated meshes and hosts are removed.
 *
 * <p><b>Not API</b>, except for {@link dev.vertxmesh.metrics.MeshMetrics}: it may change with any
 * version.
 */
package dev.vertxmesh.metrics;
