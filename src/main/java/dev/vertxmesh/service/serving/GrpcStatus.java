package dev.vertxmesh.service.serving;

import java.util.regex.Pattern;

/** The outcome of a gRPC call, whose HTTP status is 200 even when it fails. */
public final class GrpcStatus {

  /** The name of the status trailer. In a response without messages it is a header. */
  public static final String HEADER = "grpc-status";

  private static final Pattern METHOD = Pattern.compile("/[\\w.]+/\\w+");

  private GrpcStatus() {}

  /** Whether a response of this content type, which may be null, ends with {@link #HEADER}. */
  public static boolean isExpected(CharSequence contentType) {
    String type = String.valueOf(contentType);
    return type.startsWith("application/grpc") && !type.startsWith("application/grpc-web");
  }

  /** Maps a gRPC status to an HTTP status; returns {@code otherwise} if {@code code} is null. */
  private static int asHttp(CharSequence code, int otherwise) {
    if (code == null) {
      return otherwise;
    }
    return switch (code.toString()) {
      case "0" -> 200;
      // CANCELLED, INVALID_ARGUMENT, NOT_FOUND, ALREADY_EXISTS, RESOURCE_EXHAUSTED,
      // FAILED_PRECONDITION, ABORTED and OUT_OF_RANGE
      case "1", "3", "5", "6", "8", "9", "10", "11" -> 400;
      case "16" -> 401; // UNAUTHENTICATED
      case "7" -> 403; // PERMISSION_DENIED
      case "12" -> 404; // UNIMPLEMENTED: the server has no such method
      default -> 500;
    };
  }

  /**
   * Counts a call. If the server implements the method, its name is recorded as a route, because it
   * contains no client values.
   */
  public static void count(Call call, CharSequence code, int httpStatus) {
    int status = asHttp(code, httpStatus);
    if (code != null && status != 404 && METHOD.matcher(call.target).matches()) {
      call.routed(null, call.target, true);
    }
    call.responded(status);
  }
}
