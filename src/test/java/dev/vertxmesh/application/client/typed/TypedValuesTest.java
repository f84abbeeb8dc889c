package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.vertxmesh.application.client.typed.Travel.Route;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Sealed types, containers and JSON in typed calls. */
class TypedValuesTest extends ValuesTestBase {

  interface Calls {
    Future<Payment> payment(Payment value);

    Future<Card> card(Card value);

    Future<List<Result<Card>>> results(List<Result<Card>> value);

    Future<Event> event(Event value);

    Future<Void> stock(Map<Sku, Long> value);

    Future<Map<Isbn, Long>> books(Map<Isbn, Long> value);

    Future<Object> any(Object value);

    Future<JsonObject> json(JsonObject value);

    Future<Optional<Optional<String>>> optional(Optional<Optional<String>> value);

    Future<SortedSet<Integer>> sorted(SortedSet<Integer> value);

    Future<Collection<String>> collection(Collection<String> value);

    Future<byte[]> bytes(byte[] value);

    Future<Map<String, String>> texts(Map<String, String> value);

    Future<String> text(String value);

    Future<List<JsonObject>> rows(List<JsonObject> value);

    Future<JsonNode> tree(JsonNode value);

    Future<Node> node(Node value);
  }

  TypedValuesTest() {
    super(Calls.class);
  }

  sealed interface Payment {}

  record Card(String number) implements Payment {}

  sealed interface Offline extends Payment {}

  record Cash() implements Offline {}

  enum Voucher implements Offline {
    GIFT
  }

  sealed interface Result<T> {
    record Ok<T>(T value) implements Result<T> {}

    record Cash<T>(String reason) implements Result<T> {}
  }

  @Test
  void sealedTypeArrivesWithoutAnnotations() {
    assertArrives("payment", new Card("4"), "{'@type':'Card','number':'4'}");
    assertArrives("payment", new Cash(), "{'@type':'Cash'}");
    assertArrives("payment", Voucher.GIFT, "['Voucher','GIFT']");
    assertArrives("card", new Card("4"), "{'number':'4'}");
    assertArrives("results", List.of(new Result.Ok<>(new Card("4")), new Result.Cash<>("late")));
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
  @JsonSubTypes(@JsonSubTypes.Type(Opened.class))
  interface Event {}

  record Opened(int id) implements Event {}

  record Unlisted() implements Event {}

  @Test
  void nameSelectsOnlyAmongTheDeclaredTypes() {
    assertArrives("event", new Opened(1), "{'@class':'" + Opened.class.getName() + "','id':1}");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> receive("event", "{'@class':'" + Unlisted.class.getName() + "'}"));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> receive("payment", "{'@type':'" + Card.class.getName() + "'}"));
  }

  record Sku(String code) {}

  record Isbn(String code) {
    @Override
    public String toString() {
      return code;
    }
  }

  @Test
  void keyArrivesOnlyIfItsTextRebuildsIt() {
    assertRefused("stock", Map.of(new Sku("a"), 1L), "Sku cannot be the key of a map");
    assertThat(copy("stock", Map.of())).isEqualTo(Map.of());
    assertArrives("books", Map.of(new Isbn("a"), 1L), "{'a':1}");
  }

  @Test
  void objectFollowsJson() {
    assertArrives("any", Map.of("a", List.of(1, 2.5, "x", Long.MAX_VALUE)));
    assertThat(travel.result(operation("any"), Route.REMOTE, 5L)).isEqualTo(5L);
    assertThat(copy("any", Map.of("id", 3L, "price", new BigDecimal("1.50"), "at", Instant.EPOCH)))
        .isEqualTo(Map.of("id", 3, "price", "1.50", "at", "1970-01-01T00:00:00Z"));
    assertThat(copy("any", new Card("4"))).isEqualTo(Map.of("number", "4"));
    assertThat(copy("any", Set.of("a"))).isEqualTo(List.of("a"));
  }

  @Test
  void jsonArrivesAsItsTextWould() {
    UUID id = new UUID(1, 2);
    JsonObject sent =
        JsonObject.of("price", new BigDecimal("12.50"), "id", id, "by", new Card("4"));

    for (Route route : Route.values()) {
      assertThat(travel.argument(operation("json"), route, sent))
          .isEqualTo(
              JsonObject.of("price", 12.5, "id", "" + id, "by", JsonObject.of("number", "4")));
    }
    assertArrives("rows", List.of(JsonObject.of("a", 1)), "[{'a':1}]");
    assertThat(copy("tree", JsonNodeFactory.instance.objectNode().put("id", 7L)))
        .hasToString("{\"id\":7}");
  }

  @Test
  void containerKeepsWhatItsTypePromises() {
    SortedSet<Integer> descending = new TreeSet<>(Comparator.reverseOrder());
    descending.addAll(List.of(1, 2));

    assertRefused("sorted", descending, "another order");
    assertThat(copy("optional", null)).isEqualTo(Optional.of(Optional.empty()));
    assertArrives("optional", Optional.of(Optional.empty()), "null");
    assertArrives("sorted", new TreeSet<>(List.of(1, 2)), "[1,2]");
    assertThat(travel.argument(operation("collection"), Route.REMOTE, Set.of("a")))
        .isEqualTo(List.of("a"));
  }

  @Test
  void largeValueArrivesOnEachRoute() {
    byte[] bytes = new byte[16 << 20];
    // A character beyond 16 bits keeps an object from being packed.
    Map<String, String> texts = Map.of("k".repeat(60_000), "𝄞" + "x".repeat(21_000_000));
    for (Route route : Route.values()) {
      assertThat(Arrays.equals((byte[]) travel.argument(operation("bytes"), route, bytes), bytes))
          .isTrue();
      assertThat(texts.equals(travel.result(operation("texts"), route, texts))).isTrue();
    }
  }

  @Test
  void halfOfASurrogatePairArrives() {
    String half = "𝄞".substring(0, 1);

    assertArrives("text", half);
    assertArrives("texts", Map.of("𝄞", half));
    assertArrives("texts", Map.of(half, "", "𝄞" + "𝄞".substring(1), "\\" + "uD834\\" + half));
    assertArrives("json", JsonObject.of(half, half));
  }

  @Test
  void plainJsonObjectIsCopiedWithoutText() {
    String text = "x".repeat(1_000);
    JsonObject sent = JsonObject.of("text", text, "count", 3L);

    Object reply = operation("json").encodeResult(sent, Peer.PROXY);
    JsonObject got = (JsonObject) travel.argument(operation("json"), Route.LOCAL, sent);
    sent.clear();

    assertThat(got.getValue("text")).isSameAs(text);
    assertThat(got.getValue("count")).isEqualTo(3);
    assertThat(operation("json").decodeResult(reply)).isEqualTo(got);
  }

  @Test
  void numberInJsonIsRefusedIfADoubleCannotHoldIt() {
    BigDecimal large = new BigDecimal("12345678901234567.89");

    assertRefused("json", JsonObject.of("sums", List.of(large)), "would lose digits");
    assertRefused("json", JsonObject.of("sums", Set.of(large)), "would lose digits");
    assertRefused("tree", JsonNodeFactory.instance.numberNode(large), "would lose digits");
    assertThat(copy("json", JsonObject.of("id", new BigDecimal(Long.MAX_VALUE))))
        .isEqualTo(JsonObject.of("id", Long.MAX_VALUE));
  }

  @Test
  void wrongNumberOfArgumentsIsRefused() {
    for (String arguments : List.of("", "{}, {}")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> fromProxy("card", arguments))
          .withMessageContaining("a JSON array of length 1");
    }
  }

  static final class Node {
    public Node next;
  }

  @Test
  void endlessValueIsRefused() {
    List<Object> itself = new ArrayList<>();
    itself.add(List.of(itself));
    Node ring = new Node();
    ring.next = new Node();
    ring.next.next = ring;

    assertRefused("any", itself, "cannot be encoded");
    assertRefused("node", ring, "cannot be encoded");
  }
}
