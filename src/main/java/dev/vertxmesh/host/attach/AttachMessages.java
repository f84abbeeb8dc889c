package dev.vertxmesh.host.attach;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.registry.Membership.View;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.NodeInfo;
import java.util.Map;
import java.util.Optional;

/** The messages between a proc and its host, which represents it in the cluster. */
final class AttachMessages {

  private AttachMessages() {}

  enum RequestType {
    /** Joins the cluster as an attached node; answered with {@link Joined}. */
    JOIN,
    /** Publishes where the proc's event bus listens. */
    LISTEN,
    /** Looks up where the named node listens; answered with {@link Place}. */
    LOCATE,
    /** Registers a consumer of the named address. */
    REGISTER,
    /** Unregisters a consumer of the named address. */
    UNREGISTER,
    /**
     * Looks up the consumers of the named address; answered with {@link Consumers}. If there are
     * any, the proc is notified of the next change.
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
   * @param call the correlation id; above 0
   * @param name an address, or the id of a node
   * @param sequence distinguishes the consumers of one node and address; in a lookup, the number of
   *     the proc's local consumers of that address
   */
  record Request(long call, RequestType want, String name, long sequence, Optional<Place> place) {

    Request {
      want = Checks.require("want", want);
      name = Checks.orElse(name, "");
    }
  }

  /**
   * Host → proc.
   *
   * @param call which request this answers; 0 for {@link Notification}
   */
  record Answer(long call, Optional<String> failure, Optional<JsonObject> result) {}

  /**
   * The reply to a join: the proc is now a node of the cluster.
   *
   * @param node its id: that of its host, a slash and a number
   * @param publicHost the name by which other machines reach this one, if that differs
   */
  record Joined(String node, Optional<String> publicHost, CommonConfig config, View view) {}

  /**
   * The Hazelcast configuration that all members must share. Hazelcast refuses a joining member
   * that differs.
   *
   * @param joiner Hazelcast's joiner type
   * @param partitions the partition count, if it is configured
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
   * Notifies a proc that the members of the cluster, or the consumers of an address, have changed.
   *
   * @param address an address that was looked up, and must be looked up again
   */
  record Notification(Optional<String> address, Optional<Change> change) {}

  /** A membership change, with the resulting view. */
  record Change(String kind, String node, boolean data, int dataMembersLeft, View view) {}
}
