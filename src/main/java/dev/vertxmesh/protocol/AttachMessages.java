package dev.vertxmesh.protocol;

import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Between a proc and its host, which speaks to the cluster for it. */
public final class AttachMessages {

  private AttachMessages() {}

  public enum Want {
    /** To be a node of the cluster; answered with {@link Joined}. */
    JOIN,
    /** To be known as listening at the place that is given. */
    LISTEN,
    /** Where the node of that name listens; answered with {@link Place}. */
    LOCATE,
    /** To be known as a consumer of the address of that name. */
    REGISTER,
    /** To be known as that no more. */
    UNREGISTER,
    /**
     * Who consumes from the address of that name; answered with {@link Consumers}. The first change
     * after that is told, unless nobody does.
     */
    LOOK_UP,
    /** Acquires the clustered lock of that name; the sequence is the timeout in milliseconds. */
    LOCK,
    /** Releases a clustered lock; the sequence is the call that acquired it. */
    UNLOCK
  }

  /**
   * Proc → host.
   *
   * @param call by which the answer is known; above 0
   * @param name an address, or the id of a node
   * @param sequence tells consumers of one node and address apart; of an address that is looked up,
   *     how many consumers the proc has there for itself alone
   */
  public record Request(long call, Want want, String name, long sequence, Optional<Place> place) {

    public Request {
      want = Checks.require("want", want);
      name = Checks.orElse(name, "");
    }
  }

  /**
   * Host → proc.
   *
   * @param call which request this answers; 0 for {@link News}
   */
  public record Answer(long call, Optional<String> failure, Optional<JsonObject> result) {}

  /**
   * The proc is a node of the cluster.
   *
   * @param node its id: that of its host, a slash and a number
   * @param publicHost under which name other machines reach this one, if that differs
   * @param servesData whether the host serves clustered maps, counters and locks; older ones do not
   */
  public record Joined(
      String node,
      Optional<String> publicHost,
      CommonConfig config,
      View view,
      Optional<Boolean> servesData) {}

  /**
   * What all members must have in common, or Hazelcast refuses the one that joins.
   *
   * @param joiner the type of Hazelcast's way to find members
   * @param partitions how many, if that is configured
   * @param groups the type of the partition groups, if there are any
   */
  public record CommonConfig(String joiner, Optional<String> partitions, Optional<String> groups) {}

  /** Where the event bus of a node listens. */
  public record Place(String host, int port, Optional<JsonObject> metadata) {}

  public record Consumers(Map<String, Integer> nodes) {}

  /**
   * Something has changed in the cluster.
   *
   * @param address an address that was looked up, and must be looked up again
   */
  public record News(Optional<String> address, Optional<Change> change) {}

  /** A change of the membership, and who is there after it. */
  public record Change(String kind, String node, boolean data, int dataMembersLeft, View view) {}

  /**
   * Who is in the cluster, as one member sees it.
   *
   * @param members all of them, the oldest first
   */
  public record View(
      String cluster, String host, String address, boolean data, List<Member> members) {}

  /**
   * A member.
   *
   * @param node Vert.x node id; {@code ""} for a member without Vert.x
   */
  public record Member(String node, String address, boolean data) {}

  /** The member of the cluster that speaks for a node: the node itself if it is a member. */
  public static String memberOf(String node) {
    int slash = node.indexOf('/');
    return slash < 0 ? node : node.substring(0, slash);
  }

  /** Whether a member speaks for that node. */
  public static boolean isAttached(String node) {
    return node.indexOf('/') > 0;
  }
}
