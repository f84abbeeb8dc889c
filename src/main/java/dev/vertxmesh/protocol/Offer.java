package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import java.time.Duration;
import java.util.Optional;

/**
 * An application's JVM → controller: whether this JVM runs ranks of the mesh. Sent when that
 * changes, and as the answer to {@link Action#GET_OFFER}.
 *
 * @param sequence orders the offers of one JVM
 * @param age for how long the JVM has offered the mesh
 * @param application the name of the JVM's application
 * @param arbiter true if the JVM has an arbiter
 * @param version the version of the JVM's application
 */
public record Offer(
    String host,
    String node,
    String proc,
    long sequence,
    @JsonProperty("age-ms") Duration age,
    Terms terms,
    Optional<String> application,
    Optional<Boolean> arbiter,
    Optional<String> version) {

  /**
   * The part of an offer whose changes the controller must know.
   *
   * @param type the type of the offered {@link OfferKind}; "" if the JVM does not offer the mesh,
   *     or has withdrawn it
   * @param ranks how many ranks the JVM wants the whole mesh to have
   * @param tenure the number of the JVM's current tenure, or 0 if it accepts no ranks because it
   *     has no quorum or is moving them away. A tenure is an uninterrupted period in which the JVM
   *     has quorum; the first has the number 1.
   * @param drained whether the JVM is only a last resort
   * @param busy the ranks in the JVM that work on a long call
   */
  public record Terms(String type, int ranks, long tenure, boolean drained, Optional<Ranks> busy) {
    public Terms {
      busy = Checks.orElse(busy, Optional.empty());
      type = Checks.orElse(type, "");
      if (ranks < 1 || ranks > OfferKind.MAX_RANKS) {
        throw new IllegalArgumentException(
            "field 'ranks' is %s; it must be 1 to %s".formatted(ranks, OfferKind.MAX_RANKS));
      }
    }
  }

  /**
   * The controller's reply.
   *
   * @param vacant true if the JVM has no rank and gets none, so that it need not ask for a move
   */
  public record Receipt(boolean accepted, Optional<Boolean> vacant) {
    public Receipt {
      vacant = Checks.orElse(vacant, Optional.empty());
    }
  }

  public Offer {
    arbiter = Checks.orElse(arbiter, Optional.empty());
    version = Checks.orElse(version, Optional.empty());
    NameRules.require("host", host);
    NameRules.require("proc", proc);
    node = Checks.line("node", node);
    age = Checks.require("age-ms", age);
    terms = Checks.require("terms", terms);
    application = Checks.orElse(application, Optional.empty());
  }
}
