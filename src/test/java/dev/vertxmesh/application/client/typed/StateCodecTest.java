package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What one version of a class does with the state that another has stored. */
class StateCodecTest {

  record Address(String city) {}

  record Account(long cents, Address address) {}

  record Renamed(@JsonAlias("cents") long amount) {}

  record Sparse(long cents, @JsonInclude(JsonInclude.Include.NON_NULL) String note) {}

  record Derived(String name, String title) {
    Derived {
      title = title == null ? name : title;
    }
  }

  record Positive(long cents, Map<String, Long> limits) {
    Positive {
      if (cents < 0) {
        throw new IllegalArgumentException(cents + " is negative");
      }
    }
  }

  record Exact(BigDecimal rate, Instant at) {}

  static final class Basket {
    private List<String> items;

    public List<String> getItems() {
      return items;
    }

    public void setItems(List<String> given) {
      if (given.size() > 1) {
        throw new IllegalArgumentException("too many");
      }
      items = given;
    }
  }

  private static <T> String update(Class<T> type, String stored, UnaryOperator<T> change) {
    StateCodec<T> codec = new StateCodec<>(type);
    T value = codec.read(stored);
    String before = codec.write(value);
    T next = change.apply(value);
    return codec.toStore(next, stored, before, codec.write(next));
  }

  @Test
  void unknownAndUnchangedFieldsKeepTheirText() {
    String others =
        "\"address\":{\"city\":\"Oslo\",\"zip\":\"0150\"},\"new\":[-0.0,1.10,1E+400,\"\\\"\"]}";

    assertThat(
            update(Account.class, "{\"cents\":1," + others, old -> new Account(2, old.address())))
        .isEqualTo("{\"cents\":2," + others);
  }

  @Test
  void fieldThatAChangeLeavesOutIsRemoved() {
    assertThat(
            update(
                Sparse.class, "{\"cents\":1,\"note\":\"a\",\"new\":1}", old -> new Sparse(1, null)))
        .isEqualTo("{\"cents\":1,\"new\":1}");
  }

  @Test
  void renamedFieldKeepsItsStoredName() {
    assertThat(update(Renamed.class, "{\"cents\":1}", old -> new Renamed(old.amount() + 1)))
        .isEqualTo("{\"cents\":2}");
  }

  @Test
  void unchangedFieldDoesNotTakeAnotherMeaning() {
    String stored =
        update(Derived.class, "{\"name\":\"a\",\"title\":null}", old -> new Derived("b", "a"));

    assertThat(new StateCodec<>(Derived.class).read(stored)).isEqualTo(new Derived("b", "a"));
  }

  @Test
  void rowThatAPersonHasFormattedIsRead() {
    assertThat(update(Account.class, " {\r\n  \"cents\": 1\r\n}\n", old -> new Account(2, null)))
        .isEqualTo("{\"cents\":2,\"address\":null}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "null",
        "\"4711\"",
        "{\"cents\":4711",
        "{\"cents\":4711} {}",
        "{\"cents\":\"x4711\"}",
        "{\"cents\":-4711}",
        "{\"cents\":4711.5}",
        "{\"cents\":47110000000000000000000}",
        "{\"cent\":4711}",
        "{\"cents\":1,\"limits\":{\"4711\":\"x4711\"}}",
        "x4711"
      })
  void unreadableRowIsRefusedWithoutShowingIt(String stored) {
    assertThatThrownBy(() -> new StateCodec<>(Positive.class).read(stored))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("cannot be read as")
        .hasMessageNotContaining("4711")
        .hasNoCause();
  }

  @Test
  void valueThatCouldNotBeReadAgainIsRefusedBeforeItIsStored() {
    assertThatThrownBy(
            () ->
                update(
                    Basket.class,
                    "{\"items\":[\"a\"]}",
                    basket -> {
                      basket.getItems().add("b");
                      return basket;
                    }))
        .hasMessageContaining("could not be read again");
  }

  @Test
  void onlyTextThatSqlCannotQueryIsRefused() {
    for (String text : List.of("\uD83D\uDE00", "\\u0000", "\u0001", "'; --")) {
      assertThat(new StateCodec<>(String.class).read(update(String.class, "\"\"", old -> text)))
          .isEqualTo(text);
    }
    for (String text : List.of("\0", "\uD83D", "a\uDE00")) {
      assertThatThrownBy(() -> update(String.class, "\"\"", old -> text))
          .hasMessageContaining("SQL cannot query");
      assertThatThrownBy(
              () -> update(Positive.class, "{}", old -> new Positive(1, Map.of(text, 1L))))
          .hasMessageContaining("SQL cannot query");
    }
  }

  @Test
  void onlyValuesThatNobodyCanChangeSkipTheCheckOfEachTurn() {
    assertThat(List.<Class<?>>of(Account.class, Exact.class, Long.class))
        .allMatch(type -> new StateCodec<>(type).isImmutable());
    assertThat(List.<Class<?>>of(Basket.class, Positive.class, long[].class))
        .noneMatch(type -> new StateCodec<>(type).isImmutable());
  }
}
