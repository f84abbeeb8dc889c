package dev.vertxmesh.application.client;

import dev.vertxmesh.application.client.MeshClient.Request;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.HostMessages.JarPart;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.protocol.ServiceMessages.JarOffset;
import dev.vertxmesh.protocol.ServiceMessages.UploadJar;
import dev.vertxmesh.protocol.ServiceMessages.Uploaded;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.service.artifact.ApplicationArchive;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/** Sends a service's jar and specification to a host. */
public record ServiceClient(MeshClient client) {

  private static final Duration UPLOAD_TIMEOUT = Duration.ofMinutes(10);

  /**
   * Uploads the application, if there is one, and deploys it.
   *
   * @param request builds the request from the name that the host has given to the upload
   */
  public Future<Deployed> deploy(
      Optional<Path> application, Function<Optional<String>, DeployService> request) {
    String errorPrefix =
        "service '" + request.apply(Optional.empty()).service() + "' was not deployed";
    Future<String> chosen =
        client.registry().hosts().list().map(all -> chooseHost(errorPrefix, all));
    return chosen.compose(
        host ->
            upload(errorPrefix, host, application)
                .compose(jar -> deploy(errorPrefix, host, request.apply(jar))));
  }

  private Future<Deployed> deploy(String errorPrefix, String host, DeployService service) {
    return client.askHost(
        host,
        new Request<>(errorPrefix, Action.DEPLOY, service, Deployed.class, DeployService.TIMEOUT));
  }

  private String chooseHost(String errorPrefix, List<HostRecord> hosts) {
    return hosts.stream()
        .filter(host -> !host.isApplication())
        .map(HostRecord::name)
        .min(Comparator.naturalOrder())
        .orElseThrow(
            () -> client.failures().of(errorPrefix + ": the cluster has no host; start one"));
  }

  /** A directory or a tar archive is packed into a temporary file first. */
  private Future<Optional<String>> upload(
      String errorPrefix, String host, Optional<Path> application) {
    if (application.isEmpty()) {
      return Future.succeededFuture(Optional.empty());
    }
    Vertx vertx = client.vertx();
    return vertx
        .fileSystem()
        .createTempDirectory("mesh-upload-")
        .compose(
            scratch ->
                Blocking.run(
                        vertx, () -> ApplicationArchive.pack(application.get(), Path.of(scratch)))
                    .compose(file -> send(errorPrefix, host, file))
                    .eventually(() -> vertx.fileSystem().deleteRecursive(scratch)));
  }

  private Future<Optional<String>> send(String errorPrefix, String host, Path jar) {
    Vertx vertx = client.vertx();
    String node = client.registry().membership().localNode();
    long id = ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
    ActionConsumer source =
        ActionConsumer.at(vertx, "mesh.upload." + node + "." + id)
            .on(
                Action.READ_JAR,
                JarOffset.class,
                offset -> Blocking.run(vertx, () -> read(jar, offset.from())));
    UploadJar upload = new UploadJar(String.valueOf(jar.getFileName()), source.address());
    Request<Uploaded> request =
        new Request<>(errorPrefix, Action.UPLOAD_JAR, upload, Uploaded.class, UPLOAD_TIMEOUT);
    return source
        .open()
        .compose(open -> client.askHost(host, request))
        .map(uploaded -> Optional.of(uploaded.jar()))
        .eventually(source::close);
  }

  private static JarPart read(Path jar, long from) throws IOException {
    if (!Files.isRegularFile(jar)) {
      throw new IllegalArgumentException(jar + " is not a file: build the jar first");
    }
    return JarPart.read(jar, from);
  }
}
