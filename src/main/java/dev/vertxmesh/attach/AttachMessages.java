package dev.vertxmesh.attach;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.registry.Membership.View;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.NodeInfo;
import java.util.Map;
import java.util.Optional;

/** Between a proc and its host, which speaks to the cluster for it. */
final class AttachMessages {

  private AttachMessages() {}

  enum Want {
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
  record Request(long call, Want want, String name, long sequence, Optional<Place> place) {

    Request {
      want = Checks.require("want", want);
      name = Checks.orElse(name, "");
    }
  }

  /**
   * Host → proc.
   *
   * @param call which request this answers; 0 for {@link News}
   */
  record Answer(long call, Optional<String> failure, Optional<JsonObject> result) {}

  /**
   * The proc is a node of the cluster.
   *
   * @param node its id: that of its host, a slash and a number
   * @param publicHost under which name other machines reach this one, if that differs
   * @param servesData whether the host serves clustered maps, counters and locks; older ones do not
   */
  record Joined(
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
  record CommonConfig(String joiner, Optional<String> partitions, Optional<String> groups) {}

  /** Where the event bus of a node listens. */
  record Place(String host, int port, Optional<JsonObject> metadata) {
    static Place of(NodeInfo info) {
      return new Place(info.host(), info.port(), Optional.ofNullable(info.metadata()));
    }

    NodeInfo info() {
      return new NodeInfo(host, port, metadata.orElse(null));
    }
  }

  record Consumers(Map<String, Integer> nodes) {}

  /**
   * Something has changed in the cluster.
   *
   * @param address an address that was looked up, and must be looked up again
   */
  record News(Optional<String> address, Optional<Change> change) {}

  /** A change of the membership, and who is there after it. */
  record Change(String kind, String node, boolean data, int dataMembersLeft, View view) {}
}
