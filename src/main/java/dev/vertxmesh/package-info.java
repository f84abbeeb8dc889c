/**
 * Supervises the verticles of a Vert.x application. Get a {@link dev.vertxmesh.Mesh} with {@code
 * Mesh.create(vertx)}, and make the same calls in each JVM:
 *
 * <ul>
 *   <li>{@link dev.vertxmesh.Mesh#deployVerticle(java.util.function.Supplier) deployVerticle}
 *       replaces {@code vertx.deployVerticle}. An exception fails only its request.
 *   <li>{@link dev.vertxmesh.Mesh#supervise(String, java.util.function.Supplier) supervise} runs a
 *       verticle in this JVM, and restarts it when it throws.
 *   <li>{@link dev.vertxmesh.Mesh#singleton(String, java.util.function.Supplier) singleton} runs
 *       one verticle in the cluster.
 *   <li>{@link dev.vertxmesh.Mesh#spread(String, int, java.util.function.Supplier) spread} runs a
 *       fixed number of verticles, evenly over the JVMs.
 *   <li>{@link dev.vertxmesh.Mesh#perKey perKey} runs a verticle for each device, tenant or row.
 *   <li>{@link dev.vertxmesh.Mesh#schedule schedule} runs a job once for each planned time.
 * </ul>
 *
 * <p>The first two work on any {@code Vertx}. The others fail over between JVMs, and need a
 * Hazelcast cluster or an {@link dev.vertxmesh.arbiter.Arbiter}. Calls do not block, and their
 * futures complete on the caller's context.
 *
 * <p>In a cluster with hosts, {@code Mesh} also deploys finished jars as services, and spawns and
 * finds meshes of hosts, procs (JVMs) and actors (verticles). A mesh's handle sends messages,
 * subscribes to events, and scales, updates or stops the mesh.
 *
 * <h2>Public API</h2>
 *
 * <p>The API is what the manual shows, with the types in its signatures: this package, the values
 * in {@link dev.vertxmesh.model}, the registry records and {@link dev.vertxmesh.settings.Settings}.
 * It also includes {@link dev.vertxmesh.arbiter}, {@link dev.vertxmesh.http.MeshRouter}, {@link
 * dev.vertxmesh.node.ClientNode}, {@link dev.vertxmesh.node.ClusteredVertx}, {@link
 * dev.vertxmesh.node.HostVerticle}, {@link dev.vertxmesh.proc.ProcAgent}, {@link
 * dev.vertxmesh.metrics.MeshMetrics} and {@link dev.vertxmesh.testing.TestMesh}. The library
 * constructs the records that it returns, and they may gain components. Enums may gain constants:
 * give a {@code switch} a default. Internal packages may change with any version.
 */
package dev.vertxmesh;
