package dev.vertxmesh.model;

import dev.vertxmesh.settings.UserText;
import java.util.Arrays;
import java.util.stream.Collectors;

/**
 * The state of one rank, in lifecycle order. Waiting for a status means waiting for it or a later
 * one.
 */
public enum Status {
  /** There is no such rank. */
  NOT_EXIST,
  /** The rank is starting. */
  INITIALIZING,
  /** The rank is running. */
  RUNNING,
  /** The rank was asked to stop, and is shutting down. */
  STOPPING,
  /** The rank has stopped, on request or by itself. */
  STOPPED,
  /** The rank has failed. */
  FAILED,
  /** The rank did not respond in time, and counts as failed. */
  TIMEOUT,
  /** The state of the rank is unknown at present. */
  UNKNOWN;

  /** Whether the rank is stopping, or has stopped, failed or timed out. */
  public boolean isTerminating() {
    return this == STOPPING || isTerminated();
  }

  /** Whether the rank has stopped, failed or timed out, which is final for its incarnation. */
  public boolean isTerminated() {
    return this == STOPPED || isFailure();
  }

  /** Whether the rank has failed or timed out. */
  public boolean isFailure() {
    return this == FAILED || this == TIMEOUT;
  }

  /**
   * Whether this status satisfies a wait for {@code least}; {@link #UNKNOWN} is not a later status.
   */
  public boolean reaches(Status least) {
    return this != UNKNOWN && compareTo(least) >= 0;
  }

  /** The name in messages and tables: lower case, words joined by a hyphen. */
  public String text() {
    return UserText.of(this);
  }

  /** The status of that {@link #text()}. */
  public static Status parse(String text) {
    return Arrays.stream(values())
        .filter(status -> status.text().equals(text))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "no status is called '"
                        + text
                        + "'; there are "
                        + Arrays.stream(values())
                            .map(Status::text)
                            .collect(Collectors.joining(", "))));
  }
}
