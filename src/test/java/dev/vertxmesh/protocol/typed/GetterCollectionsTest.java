package dev.vertxmesh.protocol.typed;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A JSON client verifies nothing, so what it sends for a collection must not be dropped. */
class GetterCollectionsTest {

  /** The fields are not named like the getters, so Jackson can only add to what those return. */
  public static final class Order {
    private final List<String> ownNotes = new ArrayList<>(List.of("default"));
    private final Set<String> ownTags = new HashSet<>(Set.of("default"));

    public List<String> getNotes() {
      return ownNotes;
    }

    public Set<String> getTags() {
      return ownTags;
    }
  }

  interface Orders {
    Future<Void> place(Order order);
  }

  @Test
  void elementsAreAddedToTheDefaultsAsInEarlierReleases() {
    JsonArray body = new JsonArray("[{\"notes\": [\"fragile\"], \"tags\": [\"gift\"]}]");

    Order order = (Order) TypedInterface.of(Orders.class).find("place").decodeArguments(body)[0];

    assertThat(order.getNotes()).containsExactly("default", "fragile");
    assertThat(order.getTags()).containsExactlyInAnyOrder("default", "gift");
  }
}
