package dev.vertxmesh.host.service;

import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.LogPart;
import dev.vertxmesh.protocol.HostMessages.ReadLog;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Function;

/** Masks the secrets of a service in the log of its replica or its before-update, on request. */
public record MaskedLogs(
    Function<ReadLog, Future<LogPart>> logs, Procs procs, BeforeUpdateRuns runs) {

  /** A longer line is not held back, so that a reader always makes progress. */
  private static final int MAX_LINE_LENGTH = 8192;

  public Future<LogPart> onReadLog(ReadLog request) {
    if (!request.masked().orElse(false)) {
      return logs.apply(request);
    }
    String id = request.proc();
    Optional<Secrets> secrets =
        procs.find(id).map(LaunchedProc::secrets).or(() -> runs.secrets(id));
    if (secrets.isEmpty()) {
      return Future.failedFuture(
          ErrorCode.NOT_FOUND.because(
              "host %s cannot mask the log of '%s': it no longer knows that proc"
                  .formatted(procs.host(), id)));
    }
    boolean running = runs.isRunning(id);
    return logs.apply(request).map(part -> mask(part, secrets.get(), running));
  }

  /**
   * Masks one part of a log. An unfinished line may end within a secret, so it is left to the next
   * part.
   */
  static LogPart mask(LogPart part, Secrets secrets, boolean running) {
    String text = part.text();
    String rest = text.substring(text.lastIndexOf('\n') + 1);
    // The length in bytes of a malformed character is unknown.
    boolean holdsBack =
        (running || !part.isLast()) && rest.length() < MAX_LINE_LENGTH && !rest.contains("\uFFFD");
    String held = holdsBack ? rest : "";
    return new LogPart(
        secrets.mask(text.substring(0, text.length() - held.length())),
        part.next() - held.getBytes(StandardCharsets.UTF_8).length,
        part.end(),
        part.live());
  }
}
