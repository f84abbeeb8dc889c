package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import io.vertx.core.buffer.Buffer;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The messages of a proc agent about actors that have terminated. */
public final class LifecycleMessages {

  private LifecycleMessages() {}

  /**
   * Proc agent → controller: where do these ranks start again? The agent keeps their inboxes.
   *
   * @param incarnation the one that has terminated
   */
  public record FindSuccessors(
      String mesh, long epoch, String proc, Ranks ranks, long incarnation) {

    public FindSuccessors {
      NameRules.require("mesh", mesh);
      NameRules.require("proc", proc);
      ranks = Checks.someRanks(ranks);
    }
  }

  /**
   * Controller → proc agent: the ranks that will have successors.
   *
   * @param here those that may start on that proc
   * @param elsewhere those that start on other procs, which will fetch their casts
   */
  public record Successors(Ranks here, Ranks elsewhere) {

    public Successors {
      here = Checks.orElse(here, Ranks.none());
      elsewhere = Checks.orElse(elsewhere, Ranks.none());
    }
  }

  /** A proc that holds the casts which earlier instances of these ranks have not processed. */
  public record Predecessor(String proc, Ranks ranks) {

    public Predecessor {
      NameRules.require("proc", proc);
      ranks = Checks.someRanks(ranks);
    }
  }

  /**
   * Proc agent → proc agent: returns a {@link CastPage} of the casts that it holds for these ranks.
   *
   * @param incarnation that of the successors
   * @param page counts from 0, and acknowledges the page before it
   */
  public record FetchCasts(String mesh, long epoch, Ranks ranks, long incarnation, int page) {

    public FetchCasts {
      NameRules.require("mesh", mesh);
      ranks = Checks.someRanks(ranks);
    }
  }

  /**
   * Proc agent → proc agent: gives a rank what was published to it while it moved.
   *
   * @param messages in the format of the clustered event bus, and in the order of their arrival
   */
  public record PassPublished(String mesh, int rank, List<byte[]> messages) {}

  /** The next casts, in the order of each inbox. The last page is empty. */
  public record CastPage(List<MovedCast> casts) {

    public static final CastPage LAST = new CastPage(List.of());

    public CastPage {
      casts = List.copyOf(Checks.orElse(casts, List.of()));
    }
  }

  /**
   * A confirmed cast on its way to another proc, with the parts of its {@link Payload} in base64.
   */
  public record MovedCast(
      int rank, List<Header> headers, byte codecId, String codecName, String body) {

    /** Roughly the size of the field names in JSON. */
    private static final int OVERHEAD_BYTES = 64;

    public record Header(String name, String value) {}

    public static MovedCast of(int rank, List<Map.Entry<String, String>> headers, Payload body) {
      return new MovedCast(
          rank,
          headers.stream().map(one -> new Header(one.getKey(), one.getValue())).toList(),
          body.codecId(),
          body.codecName(),
          Base64.getEncoder().encodeToString(body.bytes().getBytes()));
    }

    public List<Map.Entry<String, String>> headerEntries() {
      return headers.stream().map(one -> Map.entry(one.name(), one.value())).toList();
    }

    public Payload payload() {
      return new Payload(
          codecId, codecName, Buffer.buffer(Base64.getDecoder().decode(body)), Optional.empty());
    }

    public long bytes() {
      return OVERHEAD_BYTES + HeapSize.ofHeaders(headerEntries()) + body.length();
    }
  }

  /**
   * Proc agent → controller: casts were dropped, or an instance was abandoned.
   *
   * @param epoch of the actor mesh that the event names
   */
  public record Incident(long epoch, MeshEvent event) {

    public Incident {
      event = Checks.require("event", event);
    }
  }
}
