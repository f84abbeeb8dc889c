package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ProcMessages.AskReply.Reply;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The messages of a mesh that has a verticle for each key. None of them carries a value. */
public final class KeyMessages {

  private KeyMessages() {}

  /**
   * Client → controller: the states of all keys, of one, or of the first {@code limit}.
   *
   * @param filter selects the keys that contain this text, in any case
   * @param ranks selects the keys that have these ranks
   */
  public record KeyQuery(
      String mesh,
      Optional<String> key,
      Optional<Integer> limit,
      Optional<String> filter,
      Optional<Ranks> ranks) {
    public KeyQuery(String mesh, Optional<String> key, Optional<Integer> limit) {
      this(mesh, key, limit, Optional.empty(), Optional.empty());
    }

    public KeyQuery {
      NameRules.require("mesh", mesh);
      limit.ifPresent(given -> Checks.atLeast(0, "limit", given));
    }
  }

  /**
   * The reply to a {@link KeyQuery}.
   *
   * @param keys a key that equals the filter comes first, and then those that do not run
   * @param readFailure why the latest read has failed in some JVM
   * @param read whether the keys have been read at all
   * @param stopped whether a command has stopped the whole mesh
   * @param matches how many keys the filter selects; absent without one
   */
  public record KeyStates(
      String mesh,
      int total,
      int running,
      List<KeyState> keys,
      Optional<String> readFailure,
      boolean read,
      boolean stopped,
      Optional<Integer> matches) {}

  /** Client → controller: restarts one key. */
  public record RestartKey(String mesh, String key) {

    public RestartKey {
      NameRules.require("mesh", mesh);
      Checks.require("key", key);
    }
  }

  /**
   * Client → controller → a JVM of the application: asks one key.
   *
   * @param method makes it a typed call
   */
  public record AskKey(
      String mesh,
      String key,
      Optional<Object> body,
      @JsonProperty("timeout-ms") Optional<Duration> timeout,
      Optional<String> method) {

    public AskKey {
      NameRules.require("mesh", mesh);
      Checks.key(Checks.require("key", key));
      if (timeout.filter(Duration::isZero).isPresent()) {
        throw new IllegalArgumentException("field 'timeout-ms' is 0; the minimum is 1");
      }
    }

    /** The body as the event bus carries it: an object is a JsonObject, and a list a JsonArray. */
    public Object plainBody() {
      return new JsonArray(Collections.singletonList(body.orElse(null))).getValue(0);
    }
  }

  /** The reply to an {@link AskKey}: a body, or else the problem with its details. */
  public record KeyAnswer(
      Optional<Object> body,
      Optional<String> problem,
      Optional<FailureKind> kind,
      Optional<Integer> code,
      boolean mayHaveBeenProcessed) {

    public static KeyAnswer of(Object reply) {
      Object value = reply instanceof Buffer bytes ? bytes.getBytes() : Reply.of(0, reply).value();
      return new KeyAnswer(
          Optional.ofNullable(value), Optional.empty(), Optional.empty(), Optional.empty(), true);
    }

    public static KeyAnswer failed(
        String problem, FailureKind kind, int code, boolean mayHaveBeenProcessed) {
      return new KeyAnswer(
          Optional.empty(),
          Optional.of(problem),
          Optional.of(kind),
          Optional.of(code),
          mayHaveBeenProcessed);
    }
  }

  /** Sender → controller: asks for the ranks of the keys, and names the table that it has. */
  public record FindKeys(String mesh, String version) {}

  /** The reply to {@link FindKeys}; {@code table} is absent if the sender has this version. */
  public record FoundKeys(long epoch, String version, Optional<KeyTable> table) {}

  /**
   * Controller → a JVM of the application: asks for its keys.
   *
   * @param fresh whether the JVM reads them again first
   * @param known the digests of the sets that the controller has
   */
  public record ReadKeys(String mesh, boolean fresh, List<String> known) {}

  /**
   * The reply to {@link ReadKeys}.
   *
   * @param sequence orders the replies of one JVM
   * @param keys the result of its latest successful read
   * @param failure why its latest read has failed
   * @param outdated the instances that it has started with another value than it has now
   * @param interval how often it wants the keys to be read, unless that is the default
   */
  public record KeyReading(
      long sequence,
      Optional<KeyChanges> keys,
      Optional<String> failure,
      List<OutdatedRanks> outdated,
      @JsonProperty("interval-ms") Optional<Duration> interval) {}

  /** The set with that {@code digest}, as its difference from the set {@code base}, by id. */
  public record KeyChanges(
      String digest, String base, Map<String, String> added, List<String> removed) {}

  /** Instances whose values have changed. */
  public record OutdatedRanks(long epoch, long incarnation, Ranks ranks) {}
}
