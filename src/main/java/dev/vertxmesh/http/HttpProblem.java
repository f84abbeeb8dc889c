package dev.vertxmesh.http;

import dev.vertxmesh.MeshException;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** A refused or failed request, with an HTTP status and a message for the client. */
final class HttpProblem extends RuntimeException {

  private static final long serialVersionUID = 1L;

  enum Kind {
    BAD_REQUEST(400, "bad_request"),
    UNAUTHORIZED(401, "unauthorized"),
    FORBIDDEN(403, "forbidden"),
    NOT_FOUND(404, "not_found"),
    METHOD_NOT_ALLOWED(405, "method_not_allowed"),
    CONFLICT(409, "conflict"),
    TOO_LARGE(413, "bad_request"),
    INTERNAL_ERROR(500, "internal_error"),
    SERVICE_UNAVAILABLE(503, "service_unavailable"),
    GATEWAY_TIMEOUT(504, "gateway_timeout");

    private final int status;
    private final String code;

    Kind(int status, String code) {
      this.status = status;
      this.code = code;
    }

    int status() {
      return status;
    }

    HttpProblem because(String message) {
      return new HttpProblem(this, message, null);
    }

    HttpProblem because(String message, Throwable cause) {
      return new HttpProblem(this, message, cause);
    }

    static Optional<Kind> of(int status) {
      return Arrays.stream(values()).filter(kind -> kind.status == status).findFirst();
    }
  }

  private final Kind kind;

  private HttpProblem(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  static HttpProblem of(Throwable failure) {
    if (failure instanceof HttpProblem known) {
      return known;
    }
    Kind kind = Kind.INTERNAL_ERROR;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      Kind found = cause instanceof HttpProblem known ? known.kind : kind(cause);
      boolean isKnown = found != Kind.INTERNAL_ERROR || ErrorCode.of(cause).isPresent();
      kind = isKnown ? found : kind;
    }
    String message = failure.getMessage();
    return kind.because(
        message == null || message.isBlank() ? failure.getClass().getSimpleName() : message,
        failure);
  }

  private static Kind kind(Throwable failure) {
    if (failure instanceof IllegalArgumentException) {
      return Kind.BAD_REQUEST;
    }
    if (failure instanceof TimeoutException || ReplyFailures.isTimeout(failure)) {
      return Kind.GATEWAY_TIMEOUT;
    }
    if (failure instanceof MeshException || ReplyFailures.hasNoConsumer(failure)) {
      return Kind.SERVICE_UNAVAILABLE;
    }
    return ErrorCode.of(failure).map(HttpProblem::kind).orElse(Kind.INTERNAL_ERROR);
  }

  private static Kind kind(ErrorCode refusal) {
    return switch (refusal) {
      case BAD_REQUEST -> Kind.BAD_REQUEST;
      case FORBIDDEN -> Kind.FORBIDDEN;
      case NOT_FOUND -> Kind.NOT_FOUND;
      case CONFLICT, STALE_EPOCH -> Kind.CONFLICT;
      case UNAVAILABLE -> Kind.SERVICE_UNAVAILABLE;
      case FAILED -> Kind.INTERNAL_ERROR;
    };
  }

  /** Creates a 404 for an unknown name, with a list of the known names. */
  static HttpProblem unknown(String what, String name, List<String> known) {
    return Kind.NOT_FOUND.because(
        "no %s is called '%s'. %s"
            .formatted(
                what,
                name,
                known.isEmpty()
                    ? "There is none in this cluster."
                    : "There are: " + String.join(", ", known)));
  }

  static HttpProblem unknownRank(String mesh, int ranks, int rank) {
    return Kind.NOT_FOUND.because(
        "mesh %s has no rank %s: its ranks are 0 to %s.".formatted(mesh, rank, ranks - 1));
  }

  Kind kind() {
    return kind;
  }

  JsonObject json() {
    JsonObject error = new JsonObject().put("code", kind.code).put("message", getMessage());
    ErrorCode.outcomeOf(this).ifPresent(outcome -> error.put("outcome", UserText.of(outcome)));
    return new JsonObject().put("error", error);
  }
}
