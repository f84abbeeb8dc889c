package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The control socket messages between a host and the Java agent of a standalone replica. A host may
 * adopt a replica that an earlier version launched. So a note never changes its components, and
 * gains only optional ones or lists, at its end. Unknown notes are ignored.
 *
 * <p>Besides the notes here, the agent sends HELLO and BEAT as every proc does, READY once (without
 * text), and LAST_WORDS before it terminates its JVM; and it answers {@link
 * ControlMessage.ThreadDumpPart#ask}. After a stop the JVM exits as on SIGTERM, usually with 143.
 * Deadlines are times of {@code Ticker.sinceBoot()}.
 */
public final class ReplicaMessages {

  /** The version of these messages. It rises only with a change that others cannot ignore. */
  public static final int PROTOCOL = 1;

  /** The number of characters that always fit on one line after encoding and escaping. */
  private static final int PART_LENGTH = 20_000;

  private ReplicaMessages() {}

  /**
   * Host → agent, in the environment variable {@value #VARIABLE}.
   *
   * @param mesh the name under which ports are booked: JVMs with the same name share them
   * @param health the path that must answer 2xx before the replica gets traffic and is ready
   * @param expectedPorts the ports of its predecessor; if there are any, it is ready only once it
   *     listens
   * @param portPatience the timeout for listening on all expected ports
   * @param beat the period of BEAT, above zero
   * @param hangTimeout after how long a blocked event loop is reported; zero for never
   * @param closeGrace how long the application may take to exit once the host is gone
   * @param leaseDeadline the first deadline of the lease; if absent, there is no deadline until a
   *     {@link Lease} arrives
   * @param detachedTimeout how long the replica waits for a host after its own has gone
   * @param logLimit the size in bytes at which it rotates its logs meanwhile
   * @param minimal whether the agent only manages the lifecycle and the ports, and sees no traffic
   */
  public record AgentOptions(
      String mesh,
      Optional<String> health,
      List<Integer> expectedPorts,
      Duration portPatience,
      Duration beat,
      Duration hangTimeout,
      Duration closeGrace,
      Optional<Duration> leaseDeadline,
      Duration detachedTimeout,
      long logLimit,
      boolean minimal) {

    public static final String VARIABLE = "MESH_AGENT_OPTIONS";

    /**
     * The options for a task rather than a replica: the agent only terminates it at the deadline,
     * or when its host exits.
     */
    public static AgentOptions ofTask(Duration deadline) {
      Duration second = Duration.ofSeconds(1);
      return new AgentOptions(
          "",
          Optional.empty(),
          List.of(),
          Duration.ZERO,
          second,
          Duration.ZERO,
          second,
          Optional.of(deadline),
          Duration.ZERO,
          0,
          false);
    }

    public boolean isTask() {
      return mesh.isEmpty();
    }

    public static AgentOptions decode(String text) {
      return RecordText.read(AgentOptions.class, text);
    }

    public String encode() {
      return RecordText.write(this);
    }
  }

  /** A message in either direction that travels as a NOTE. */
  public sealed interface Note {

    /** Throws {@link IllegalArgumentException} if the note does not fit one line. */
    default ControlMessage message() {
      return new ControlMessage(Verb.NOTE, text());
    }

    /**
     * Splits the note into as many messages as it needs. The parts of two notes must not be
     * interleaved.
     */
    default List<ControlMessage> parts() {
      String text = text();
      if (text.length() <= PART_LENGTH) {
        return List.of(new ControlMessage(Verb.NOTE, text));
      }
      List<ControlMessage> parts = new ArrayList<>();
      for (int start = 0; start < text.length(); start += PART_LENGTH) {
        String piece = text.substring(start, Math.min(text.length(), start + PART_LENGTH));
        parts.add(new Part(start, text.length(), piece).message());
      }
      return parts;
    }

    private String text() {
      return getClass().getSimpleName() + " " + RecordText.write((Record) this);
    }
  }

  /** A piece of a long note, which begins at {@code start} of its {@code length} characters. */
  public record Part(int start, int length, String piece) implements Note {}

  /** Reads the notes of one sender, and joins their parts. */
  public static final class Reader {
    private StringBuilder joined = new StringBuilder();
    private StringBuilder scraped = new StringBuilder();

    /**
     * As {@link ReplicaMessages#read}; the last part of a note yields the whole note, and {@link
     * Scraped} has its streamed pieces.
     */
    public Optional<Note> read(ControlMessage message) {
      Optional<Note> note = ReplicaMessages.read(message);
      if (note.orElse(null) instanceof Part part) {
        joined = part.start() == joined.length() ? joined : new StringBuilder();
        // A note of which a part was dropped is lost.
        if (part.start() == joined.length()
            && joined.append(part.piece()).length() == part.length()) {
          String whole = joined.toString();
          joined = new StringBuilder();
          return parse(whole);
        }
      } else if (note.orElse(null) instanceof ScrapedPiece piece) {
        scraped.setLength(piece.start() == 0 ? 0 : scraped.length());
        scraped.append(piece.deflated());
      } else if (note.orElse(null) instanceof Scraped end && end.streamed().isPresent()) {
        return Optional.of(new Scraped(end.question(), withPieces(end), Optional.empty()));
      }
      return note;
    }

    private ApplicationMetrics withPieces(Scraped end) {
      int length = end.streamed().orElseThrow();
      String text = length == 0 ? "" : scraped.toString();
      scraped = new StringBuilder();
      if (end.metrics().failure().isPresent()) {
        return end.metrics();
      }
      return text.length() == length
          ? end.metrics().withDeflated(text)
          : ApplicationMetrics.failed("a part of the response was lost on the way to the host");
    }
  }

  /**
   * Host → agent: extends the lease. When it expires, the agent sends LAST_WORDS and kills its
   * process group.
   */
  public record Lease(Duration deadline) implements Note {}

  /**
   * Host → agent: close the listeners, drain for at most {@code drainTimeout}, send LAST_WORDS, and
   * send SIGTERM to the JVM. The host kills a JVM that does not exit then. A plain STOP does the
   * same, and drains for half of {@link AgentOptions#closeGrace}.
   */
  public record Stop(Duration drainTimeout, String reason) implements Note {}

  /** Host → agent: asks for a {@link State}, which comes even while every event loop is blocked. */
  public record Describe(long question, boolean evidence, double shed) implements Note {}

  /**
   * Agent → host, the answer to {@link Describe}. Counters are totals since the JVM started, and
   * leave out health probes.
   *
   * @param ports the TCP ports on which the application listens
   * @param addresses the addresses that it consumes on its own event bus, which no other service
   *     shares
   * @param requests its messages, and the HTTP requests of Netty-based servers, including Vert.x
   * @param failures how many of them failed
   * @param unhealthy before READY, what the agent waits for; then, why the health path fails now
   * @param heapUsed in bytes, as is {@code heapMax}
   * @param warnings what the agent cannot do for this application, as sentences for its operator
   * @param heap the fraction of the heap that is live; measured only with evidence, or while half
   *     the heap is in use
   */
  public record State(
      long question,
      List<Integer> ports,
      List<String> addresses,
      long requests,
      long failures,
      Optional<String> unhealthy,
      long heapUsed,
      long heapMax,
      int threads,
      List<String> warnings,
      Optional<Evidence> evidence,
      Optional<Double> heap,
      Optional<Duration> blocked)
      implements Note {}

  /**
   * Host → agent: asks for {@link Examined}, and optionally withdraws the replica from traffic
   * afterwards.
   */
  public record Examine(long question, boolean withdraw) implements Note {}

  /** Agent → host: a thread dump and a class histogram. */
  public record Examined(long question, String threads, String histogram) implements Note {}

  /**
   * Host → agent: asks for {@link Scraped}, with the value of the option {@code metrics}.
   *
   * @param stream always true; without it, an agent of release 0.10 sends no pieces
   */
  public record Scrape(long question, String url, Optional<Boolean> stream) implements Note {

    public Scrape(long question, String url) {
      this(question, url, Optional.of(true));
    }
  }

  /**
   * Agent → host: a piece of {@link ApplicationMetrics#deflated}. One that starts at 0 replaces all
   * earlier ones.
   */
  public record ScrapedPiece(int start, String deflated) implements Note {}

  /**
   * Agent → host: the application's own metrics.
   *
   * @param streamed their compressed length, if they were sent ahead as {@link ScrapedPiece}
   */
  public record Scraped(long question, ApplicationMetrics metrics, Optional<Integer> streamed)
      implements Note {}

  /**
   * Agent → host: an uncaught exception, which does not stop the application. The first is sent at
   * once. Repeats from the same code location are combined into one note per second ("… (12
   * times)").
   */
  public record Thrown(Cause cause) implements Note {}

  /**
   * Agent → host, after READY: an event loop is blocked beyond the hang timeout. Sent once for each
   * blockage; the stack of the loop is in {@link Cause#thrown()}. The agent does not terminate the
   * JVM.
   */
  public record Blocked(Cause cause) implements Note {}

  /**
   * Agent → host, once and instead of READY: the application cannot start. Its JVM may be exiting,
   * or stay up until the host terminates it.
   */
  public record StartFailed(Cause cause) implements Note {}

  /**
   * Agent → host, before LAST_WORDS: the number of requests, at least 1, that outlasted the drain
   * timeout.
   */
  public record Interrupted(int requests) implements Note {}

  /**
   * Agent → host, after HELLO on each connection but the first. READY or {@link StartFailed}
   * follows if the start is over.
   *
   * @param protocol the agent's {@link #PROTOCOL}
   * @param stopReason present if a host has asked the replica to stop
   */
  public record Resumed(int protocol, boolean ready, Optional<String> stopReason) implements Note {}

  /**
   * Host → agent, after {@link Resumed} and before a reload: this host knows the replica, which
   * should wait {@code detachedTimeout} for the next host once the connection has closed.
   */
  public record Adopted(Duration detachedTimeout) implements Note {}

  /**
   * Agent → host, in a file: how a replica that has outlived its parent has exited.
   *
   * @param stopReason present if a host had asked the replica to stop
   */
  public record Exited(int code, Optional<String> stopReason, Optional<String> lastWords)
      implements Note {

    public Exited {
      code &= 0xff;
    }
  }

  /**
   * The note in a message; empty if it is another message.
   *
   * @throws IllegalArgumentException if it has the name of a note, but not its form
   */
  public static Optional<Note> read(ControlMessage message) {
    return message.verb() == Verb.NOTE ? parse(message.text()) : Optional.empty();
  }

  private static Optional<Note> parse(String text) {
    for (Class<?> type : Note.class.getPermittedSubclasses()) {
      String name = type.getSimpleName() + " ";
      if (text.startsWith(name)) {
        return Optional.of((Note) RecordText.read(type, text.substring(name.length())));
      }
    }
    return Optional.empty();
  }
}
