package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.NameRules;
import io.vertx.core.Context;
import io.vertx.core.json.JsonObject;
import java.util.Optional;

/**
 * The local inbox address of an actor, which encodes its position in the mesh. It is the only entry
 * that is added to the actor's config.
 *
 * @param incarnation a number that is higher for each start of the rank
 */
public record ActorAddress(String mesh, int rank, long incarnation, Extent extent) {

  /** The entry of {@code config()} that holds the address. */
  public static final String CONFIG_KEY = "mesh";

  /** The context key that holds the address in a service, whose config has no such entry. */
  public static final String CONTEXT_KEY = ActorAddress.class.getName();

  /** The prefix of all actor addresses. */
  public static final String PREFIX = "mesh.inbox";

  private static final String SEPARATOR = "/";
  private static final int PARTS = 5;

  public ActorAddress {
    NameRules.require("mesh", mesh);
  }

  /** The address of the actor that {@code context} belongs to; the context may be null. */
  public static Optional<String> of(Context context) {
    if (context == null) {
      return Optional.empty();
    }
    JsonObject config = context.config();
    return config != null
            && config.getValue(CONFIG_KEY) instanceof String address
            && isInbox(address)
        ? Optional.of(address)
        : Optional.ofNullable(context.get(CONTEXT_KEY));
  }

  public static boolean isInbox(String address) {
    return address.startsWith(PREFIX);
  }

  /** The address as text: {@code mesh.inbox/scores/3/1/hosts=2,procs=2}. */
  public String address() {
    return new ActorAddresses(mesh, incarnation, extent).address(rank);
  }

  /** The inbox of an entity, whose number {@link #parse} ignores. */
  public String ofEntity(long number) {
    return String.join(
        SEPARATOR, PREFIX, mesh, "" + rank, "" + incarnation, extent.toString(), "" + number);
  }

  /**
   * Parses an inbox address.
   *
   * @throws IllegalArgumentException if the text is not an inbox address
   */
  public static ActorAddress parse(String address) {
    String[] parts = address == null ? new String[0] : address.split(SEPARATOR, -1);
    if ((parts.length != PARTS && !isOfEntity(parts)) || !parts[0].equals(PREFIX)) {
      throw notAnInbox(address);
    }
    try {
      return new ActorAddress(
          parts[1], Integer.parseInt(parts[2]), Long.parseLong(parts[3]), Extent.parse(parts[4]));
    } catch (NumberFormatException notNumbers) {
      throw notAnInbox(address);
    }
  }

  private static boolean isOfEntity(String[] parts) {
    return parts.length == PARTS + 1 && parts[PARTS - 1].startsWith(OfferKind.SHARDS);
  }

  private static IllegalArgumentException notAnInbox(String address) {
    return new IllegalArgumentException(
        "'"
            + address
            + "' is not the inbox address of an actor; a verticle deployed by a mesh finds its"
            + " address in the entry '"
            + CONFIG_KEY
            + "' of its config()");
  }

  /** The inboxes of all ranks of one incarnation; the parts that they share are built once. */
  public static final class ActorAddresses {

    private final String prefix;
    private final String suffix;

    public ActorAddresses(String mesh, long incarnation, Extent extent) {
      // After an outage, thousands of spawns have the same texts.
      prefix = (PREFIX + SEPARATOR + NameRules.require("mesh", mesh) + SEPARATOR).intern();
      suffix = (SEPARATOR + incarnation + SEPARATOR + extent).intern();
    }

    public String address(int rank) {
      return prefix + rank + suffix;
    }
  }
}
