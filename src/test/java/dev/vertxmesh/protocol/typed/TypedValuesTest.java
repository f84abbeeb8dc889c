package dev.vertxmesh.protocol.typed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.vertxmesh.protocol.typed.Travel.Route;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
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
    assertArrives("books", Map.of(new Isbn("a"), 1L), "{'a':1}");
  }

  @Test
  void objectTakesOnlyWhatJsonRestores() {
    assertArrives("any", Map.of("a", List.of(1, 2.5, "x", Long.MAX_VALUE)));
    assertThat(travel.result(operation("any"), Route.REMOTE, 5L)).isEqualTo(5L);
    assertRefused("any", Map.of("a", 5L), "java.lang.Long would arrive as a java.lang.Integer");
    assertRefused("any", new Card("4"), "Card would arrive as");
    assertRefused("any", Set.of("a"), "would arrive as");
  }

  @Test
  void jsonMustSurviveAsText() {
    JsonObject price = JsonObject.of("price", new BigDecimal("12.50"));
    assertThat(travel.argument(operation("json"), Route.REMOTE, price))
        .isEqualTo(JsonObject.of("price", 12.5));
    assertRefused(
        "json", JsonObject.of("a", new BigDecimal("12345678901234567890.12")), "BigDecimal");
    assertRefused("json", JsonObject.of("a", Double.NaN), "Double");
    assertRefused("json", JsonObject.of("a", new Card("4")), "Card");
  }

  @Test
  void containerKeepsWhatItsTypePromises() {
    SortedSet<Integer> descending = new TreeSet<>(Comparator.reverseOrder());
    descending.addAll(List.of(1, 2));

    assertRefused("sorted", descending, "comparator");
    assertRefused("optional", Optional.empty(), "would arrive as");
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
  void halfOfASurrogatePairIsNotReplaced() {
    String half = "𝄞".substring(0, 1);

    assertThat(travel.argument(operation("text"), Route.REMOTE, half)).isEqualTo(half);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> operation("text").encodeResult(half))
        .withMessageContaining("surrogate");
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
