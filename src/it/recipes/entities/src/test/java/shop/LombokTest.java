package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import lombok.AccessLevel;
import lombok.Builder;
import lombok.Data;
import lombok.Getter;
import lombok.Singular;
import lombok.Value;
import lombok.experimental.Accessors;
import lombok.extern.jackson.Jacksonized;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The classes that Lombok generates, compiled without {@code -parameters}. */
@Timeout(120)
class LombokTest {

  @AutoClose private final Served<Values> values = new Served<>(Values.class);

  interface Values {
    Future<Account> account(Account value);

    Future<Price> price(Price value);

    Future<Stock> stock(Stock value);

    Future<Basket> basket(Basket value);
  }

  @Data
  static class Account {
    private String eMail;
    private boolean isActive;

    @Getter(AccessLevel.NONE)
    private String password;

    @Getter(lazy = true)
    private final String greeting = "Hello, " + eMail;
  }

  @Test
  void beanArrivesEqualAndKeepsItsSecret() {
    Account account = new Account();
    account.setEMail("ada");
    account.setActive(true);
    account.setPassword("hush");

    assertThat(values.proxy().account(account).await()).isEqualTo(account);
    assertThat(values.show("account", account))
        .isEqualTo(JsonObject.of("email", "ada", "active", true, "greeting", "Hello, ada"));
  }

  @Value
  static class Price {
    String currency;
    long cents;
    boolean isNet;
  }

  @Data
  @Accessors(fluent = true)
  static class Stock {
    private int count;
    private transient String cache;
  }

  @Value
  @Builder
  @Jacksonized
  static class Basket {
    @Singular List<String> items;
    @Builder.Default int limit = 5;
  }

  @Test
  void immutableAndFluentClassesArriveEqual() {
    Price price = new Price("EUR", 1200, true);
    Basket basket = Basket.builder().item("tea").limit(7).build();

    assertThat(values.proxy().price(price).await()).isEqualTo(price);
    assertThat(values.proxy().basket(basket).await()).isEqualTo(basket);
    assertThat(values.proxy().stock(new Stock().count(3)).await().count()).isEqualTo(3);
    assertThat(values.show("stock", new Stock().count(3).cache("a")))
        .isEqualTo(JsonObject.of("count", 3));
  }
}
