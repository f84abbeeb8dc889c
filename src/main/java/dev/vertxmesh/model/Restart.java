package dev.vertxmesh.model;

import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.UserText;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A restart policy: which ranks are restarted, and how often. A rank that was asked to stop is
 * never restarted.
 *
 * <pre>{@code
 * ActorSpec.of("scores", ScoreVerticle.class)
 *     .restart(Restart.onFailure().atMost(10, Duration.ofMinutes(5)));
 * }</pre>
 *
 * <p>The text form is {@code on-failure 10/5m all} or {@code always forever backoff=100ms..10s};
 * only the first word is required.
 *
 * @param when which terminations cause a restart
 * @param most how many restarts each rank may have within {@code window} before it is given up
 * @param window the period of the limit; the back-off resets after this long without a failure
 * @param scope which ranks are restarted when one terminates
 * @param backoff the delays between restarts; from about a second to about a minute if absent
 */
public record Restart(
    When when, int most, Duration window, Scope scope, Optional<Backoff> backoff) {

  private static final int DEFAULT_LIMIT = 5;
  private static final Duration WINDOW = Duration.ofMinutes(1);
  private static final String BACKOFF_PREFIX = "backoff=";
  private static final Pattern SPACES = Pattern.compile(" +");
  private static final Pattern COUNT = Pattern.compile("[0-9]{1,10}");

  public enum When {
    /** Nothing is restarted. */
    NEVER,
    /** After a failure: of the rank itself, or of the proc or the host that runs it. */
    ON_FAILURE,
    /** Also after a rank has stopped by itself. */
    ALWAYS
  }

  public enum Scope {
    /** Only the ranks that terminated (one-for-one). */
    ONE,
    /** The whole mesh, whose other ranks are stopped first (one-for-all). */
    ALL
  }

  /**
   * The delays between the restarts of a rank that keeps failing. The text form is {@code
   * 100ms..10s}.
   *
   * @param min the delay of the second restart, which doubles with each further one
   * @param max the longest delay
   */
  public record Backoff(Duration min, Duration max) {

    public Backoff {
      Objects.requireNonNull(min, "min");
      Objects.requireNonNull(max, "max");
      if (min.compareTo(Duration.ofMillis(1)) < 0) {
        throw new IllegalArgumentException("the minimum back-off must be at least 1 ms");
      }
      if (max.compareTo(min) < 0) {
        throw new IllegalArgumentException("the maximum back-off must not be below the minimum");
      }
      if (max.compareTo(DurationText.MAX_DURATION) > 0) {
        throw new IllegalArgumentException("the maximum back-off must be at most a year");
      }
    }

    /** Reads the text form. */
    public static Backoff parse(String text) {
      String[] bounds = text.split("\\.\\.", -1);
      if (bounds.length != 2) {
        throw new IllegalArgumentException(
            "'" + text + "' is not a back-off: give its minimum and maximum, as in 100ms..10s");
      }
      return new Backoff(DurationText.parseOrZero(bounds[0]), DurationText.parseOrZero(bounds[1]));
    }

    @Override
    public String toString() {
      return DurationText.format(min) + ".." + DurationText.format(max);
    }
  }

  public Restart {
    Objects.requireNonNull(backoff, "backoff");
    Objects.requireNonNull(when, "when");
    Objects.requireNonNull(scope, "scope");
    if (most < 1) {
      throw new IllegalArgumentException("at least 1 restart must be allowed, not " + most);
    }
    if (window.toMillis() < 1) {
      throw new IllegalArgumentException("the restart window must be at least 1 ms");
    }
    if (window.compareTo(DurationText.MAX_DURATION) > 0) {
      throw new IllegalArgumentException("the restart window must be at most a year");
    }
  }

  /** Creates a policy with the default back-off. */
  public Restart(When when, int most, Duration window, Scope scope) {
    this(when, most, window, scope, Optional.empty());
  }

  /** Failures are reported, and nothing is restarted: the default. */
  public static Restart never() {
    return new Restart(When.NEVER, DEFAULT_LIMIT, WINDOW, Scope.ONE);
  }

  /** Restarts a rank if it, its proc or its host fails, at most 5 times in a minute. */
  public static Restart onFailure() {
    return new Restart(When.ON_FAILURE, DEFAULT_LIMIT, WINDOW, Scope.ONE);
  }

  /** As {@link #onFailure()}, and also restarts ranks that stopped by themselves. */
  public static Restart always() {
    return new Restart(When.ALWAYS, DEFAULT_LIMIT, WINDOW, Scope.ONE);
  }

  /** Returns a copy with another limit. */
  public Restart atMost(int restarts, Duration within) {
    return new Restart(when, restarts, within, scope, backoff);
  }

  /** Returns a copy without a limit. */
  public Restart forever() {
    return atMost(Integer.MAX_VALUE, window);
  }

  /** Returns a copy that restarts the whole mesh, for ranks that work in lock-step. */
  public Restart all() {
    return new Restart(when, most, window, Scope.ALL, backoff);
  }

  /**
   * Returns a copy with another back-off. The first restart is immediate, the second waits for
   * {@code min}, and the delay then doubles up to {@code max}. A failure that a message or a
   * request has caused has no back-off.
   */
  public Restart backoff(Duration min, Duration max) {
    return with(new Backoff(min, max));
  }

  private Restart with(Backoff delays) {
    return new Restart(when, most, window, scope, Optional.of(delays));
  }

  /** Whether any rank may be restarted. */
  public boolean isEnabled() {
    return when != When.NEVER;
  }

  /** Whether no rank is ever given up. */
  public boolean isForever() {
    return most == Integer.MAX_VALUE;
  }

  /** The limit as text: {@code 5/1m}. */
  public String limit() {
    return most + "/" + DurationText.format(window);
  }

  public static Restart parse(String text) {
    String[] words = SPACES.split(text.trim(), -1);
    Restart parsed =
        switch (words[0]) {
          case "never" -> never();
          case "on-failure" -> onFailure();
          case "always" -> always();
          default -> throw unreadable(text);
        };
    for (int index = 1; index < words.length; index++) {
      String[] limit = words[index].split("/", -1);
      if (words[index].equals("all")) {
        parsed = parsed.all();
      } else if (words[index].equals("forever")) {
        parsed = parsed.forever();
      } else if (words[index].startsWith(BACKOFF_PREFIX)) {
        parsed = parsed.with(Backoff.parse(words[index].substring(BACKOFF_PREFIX.length())));
      } else if (limit.length == 2 && COUNT.matcher(limit[0]).matches()) {
        parsed =
            parsed.atMost(
                (int) Math.min(Integer.MAX_VALUE, Long.parseLong(limit[0])),
                DurationText.parse(limit[1]));
      } else {
        throw unreadable(text);
      }
    }
    return parsed;
  }

  private static IllegalArgumentException unreadable(String text) {
    return new IllegalArgumentException(
        "'"
            + text
            + "' is not a restart policy: use never, on-failure or always, optionally with a"
            + " limit (such as 5/1m, or forever), a back-off (such as backoff=100ms..10s) and 'all'");
  }

  @Override
  public String toString() {
    String word = UserText.of(when);
    String delays = backoff.map(range -> " " + BACKOFF_PREFIX + range).orElse("");
    return isEnabled() ? word + " " + limit() + (scope == Scope.ALL ? " all" : "") + delays : word;
  }
}
