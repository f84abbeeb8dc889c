package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What a JSON caller sends for a collection must not be dropped. */
class GetterCollectionsTest {

  /** The fields are not named like the getters, so Jackson can only add to what those return. */
  public static final class Order {
    private final List<String> ownNotes = new ArrayList<>(List.of("default"));
    private final Set<String> ownTags = new HashSet<>(Set.of("default"));
    private final List<Long> ownIds = new ArrayList<>(List.of(1L));

    public List<Long> getIds() {
      return ownIds;
    }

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
    JsonArray body =
        new JsonArray("[{\"notes\": [\"fragile\"], \"tags\": [\"gift\"], \"ids\": [2]}]");

    Order order =
        (Order) TypedInterface.of(Orders.class).find("place").decodeArguments(body, Peer.JSON)[0];

    assertThat(order.getNotes()).containsExactly("default", "fragile");
    assertThat(order.getIds()).containsExactly(1L, 2L);
    assertThat(order.getTags()).containsExactlyInAnyOrder("default", "gift");
  }
}
