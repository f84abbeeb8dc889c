/**
 * Supervised meshes for clustered Vert.x. The entry point is {@link dev.vertxmesh.Mesh}, which
 * deploys services, and spawns and finds meshes of hosts, procs (JVMs) and actors (verticles). A
 * mesh's handle sends messages, subscribes to events, and scales, updates or stops the mesh. Calls
 * do not block, and their futures complete on the caller's context.
 *
 * <h2>Public API</h2>
 *
 * <p>The API consists of this package and every type in its signatures: the values in {@link
 * dev.vertxmesh.model}, the registry records and {@link dev.vertxmesh.settings.Settings}. It also
 * includes {@link dev.vertxmesh.arbiter}, {@link dev.vertxmesh.node.ClientNode}, {@link
 * dev.vertxmesh.node.ClusteredVertx}, {@link dev.vertxmesh.node.HostVerticle}, {@link
 * dev.vertxmesh.proc.ProcAgent}, {@link dev.vertxmesh.metrics.MeshMetrics} and {@link
 * dev.vertxmesh.testing.TestMesh}. A program that was compiled against a release runs with every
 * later one of the same major version. Enums may gain constants: give a {@code switch} a default.
 * Internal packages may change with any version.
 */
package dev.vertxmesh;
