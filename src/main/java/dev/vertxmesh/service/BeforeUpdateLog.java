package dev.vertxmesh.service;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.BeforeUpdateMessages.LatestRun;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.LogPart;
import dev.vertxmesh.protocol.HostMessages.LogStream;
import dev.vertxmesh.protocol.HostMessages.ReadLog;
import dev.vertxmesh.protocol.ServiceControl.ServiceQuery;
import dev.vertxmesh.protocol.ServiceControl.ServiceState;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Optional;

/** Reads the output of the latest before-update of a service from the host that has run it. */
public record BeforeUpdateLog(Services services) {

  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** How many bytes of each output stream of a run the reader already has. */
  public record Position(String run, long out, long err) {}

  /**
   * Describes the latest run, if any, with the output after the given position. The output is
   * omitted if the run's host does not answer.
   */
  public Future<JsonObject> read(String service, Position position) {
    String mesh = ServiceMessages.procMesh(service);
    Future<JsonObject> none = Future.succeededFuture(JsonObject.of("running", false));
    return services
        .registry()
        .meshes()
        .get(mesh)
        .compose(found -> found.isEmpty() ? Future.succeededFuture(Optional.empty()) : latest(mesh))
        .compose(latest -> latest.map(run -> read(run, position)).orElse(none));
  }

  private Future<Optional<LatestRun>> latest(String mesh) {
    ServiceQuery query = new ServiceQuery(mesh, Optional.empty(), Duration.ZERO);
    return services
        .transport()
        .ask(Addresses.controller(mesh), Action.GET_SERVICE, query, ServiceState.class, TIMEOUT)
        .map(ServiceState::beforeUpdate);
  }

  private Future<JsonObject> read(LatestRun run, Position position) {
    boolean known = run.run().equals(position.run());
    JsonObject json =
        new JsonObject()
            .put("run", run.run())
            .put("host", run.host())
            .put("running", run.running());
    return Future.join(
            add(json, run, LogStream.OUT, known ? position.out() : 0),
            add(json, run, LogStream.ERR, known ? position.err() : 0))
        .otherwiseEmpty()
        .map(json);
  }

  /**
   * Adds the next part of one stream to the reply. A missing log counts as empty, because the run
   * may not have started yet.
   */
  private Future<?> add(JsonObject json, LatestRun run, LogStream stream, long from) {
    ReadLog request = new ReadLog(run.run(), stream, false, from, null).withMasking();
    return services
        .transport()
        .ask(Addresses.host(run.host()), Action.READ_LOG, request, LogPart.class, TIMEOUT)
        .recover(
            failure ->
                ErrorCode.NOT_FOUND.matches(failure)
                    ? Future.succeededFuture(new LogPart("", from, from, false))
                    : Future.failedFuture(failure))
        .map(
            part ->
                json.put(
                    UserText.of(stream), JsonObject.of("text", part.text(), "next", part.next())));
  }
}
