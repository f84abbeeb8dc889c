package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import dev.vertxmesh.application.client.typed.Travel.Route;
import io.vertx.core.Future;
import java.beans.ConstructorProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/** The fields of a class travel, unless they are excluded. */
class TypedFieldsTest extends ValuesTestBase {

  interface Calls {
    Future<Money> money(Money value);

    Future<Account> account(Account value);

    Future<Named> named(Named value);

    Future<Counter> counter(Counter value);

    Future<Lazy> lazy(Lazy value);

    Future<Receipt> receipt(Receipt value);

    Future<Cart> cart(Cart value);

    Future<Basket> basket(Basket value);

    Future<Login> login(Login value);

    Future<Code> code(Code value);

    Future<Page> page(Page value);

    Future<Task> task(Task value);

    Future<Point> point(Point value);

    Future<Label> label(Label value);

    Future<Iterable<Money>> sums(Iterable<Money> value);
  }

  TypedFieldsTest() {
    super(Calls.class);
  }

  static class Money {
    private long cents;

    static Money of(long cents) {
      Money money = new Money();
      money.cents = cents;
      return money;
    }

    long cents() {
      return cents;
    }
  }

  static final class Taxed extends Money {
    public int rate = 19;
  }

  /** An entity, which is equal by its id alone. */
  static final class Account {
    public int id;

    @JsonIgnoreProperties(ignoreUnknown = true)
    public Money limit;

    private long balance;
    private int stars;

    public int getRating() {
      return stars;
    }

    long balance() {
      return balance;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Account account && account.id == id;
    }

    @Override
    public int hashCode() {
      return id;
    }
  }

  @Test
  void privateFieldWithAnAccessorArrives() {
    Account account = new Account();
    account.limit = Money.of(5);
    account.balance = 1200;

    assertArrives("money", Money.of(1200), "{'cents':1200}");
    assertArrives(
        "account", account, "{'id':0,'limit':{'cents':5},'rating':0,'balance':1200,'stars':0}");
    account.stars = 5;
    assertArrives("account", account);
    assertThat(show("account", account)).isEqualTo("{'id':0,'limit':{'cents':5},'rating':5}");
    assertThat(receive("money", "{'cents':7}")).extracting("cents").isEqualTo(7L);
  }

  @Test
  void subclassIsRefusedUnlessItAddsNothing() {
    Account account = new Account();
    account.limit = new Taxed();
    Money free =
        new Money() {
          @Override
          long cents() {
            return 0;
          }
        };

    assertRefused("money", account.limit, "Taxed is a subclass", "sealed");
    assertRefused("account", account, "at /limit", "Taxed is a subclass");
    assertRefused("money", free, "is a subclass");
    assertRefused("sums", List.of(account.limit), "is a subclass");
    assertThat(copy("money", new Money() {})).isExactlyInstanceOf(Money.class);
    assertThat(show("account", account)).contains("'rate':19");
  }

  static final class Named {
    public String name = "ada";
    private int cachedHash;

    @Override
    public boolean equals(Object other) {
      return other instanceof Named named && named.name.equals(name);
    }

    @Override
    public int hashCode() {
      cachedHash = cachedHash == 0 ? name.hashCode() : cachedHash;
      return cachedHash;
    }
  }

  /** Has caches, a lock and a helper. */
  static final class Lazy {
    public String name = "ada";
    private final ReentrantLock cacheLock = new ReentrantLock();
    private String cachedUpper;
    private Integer cachedLength;
    private LongSupplier source;

    String cachedUpper() {
      cacheLock.lock();
      try {
        cachedUpper = cachedUpper == null ? name.toUpperCase(Locale.ROOT) : cachedUpper;
        return cachedUpper;
      } finally {
        cacheLock.unlock();
      }
    }

    public int getLength() {
      cachedLength = cachedLength == null ? name.length() : cachedLength;
      return cachedLength;
    }

    long next() {
      return source.getAsLong();
    }
  }

  record Task(String name, @JsonIgnore Runnable callback) {}

  @Test
  void typeOfAnExcludedFieldDoesNotMatter() {
    assertThat(operation("task").encodeArguments(new Object[] {new Task("a", () -> {})}).toString())
        .isEqualTo("[{\"name\":\"a\"}]");
  }

  @Test
  void cacheTravelsToAProxyButNoLockOrHashCode() {
    Named named = new Named();
    Lazy lazy = new Lazy();
    assertThat(named.hashCode()).isNotZero();
    assertThat(lazy.cachedUpper()).isEqualTo("ADA");

    assertThat(show("named", named)).isEqualTo("{'name':'ada'}");
    assertArrives("named", named, "{'name':'ada'}");
    assertArrives(
        "lazy",
        lazy,
        "{'name':'ada','length':3,'cachedUpper':'ADA','cachedLength':3,'source':null}");
  }

  static final class Counter {
    private final AtomicLong count = new AtomicLong();
  }

  @Test
  void dataWithoutAnAccessorArrivesAndAHelperIsRefused() {
    Counter counter = new Counter();
    counter.count.set(1200);
    Lazy lazy = new Lazy();
    lazy.source = () -> 1;

    assertArrives("counter", counter, "{'count':1200}");
    assertRefused("lazy", lazy, "the field source");
  }

  static final class Receipt {
    private final long cents;
    private final long tax;

    Receipt(long tax, long cents) {
      this.cents = cents;
      this.tax = tax;
    }

    long total() {
      return cents + tax;
    }
  }

  @Test
  void classWithOnlyAConstructorArrives() {
    assertArrives("receipt", new Receipt(3, 1200), "{'cents':1200,'tax':3}");
  }

  static final class Cart {
    public List<String> items = List.of();

    public List<String> getSorted() {
      return items.stream().sorted().toList();
    }
  }

  /** Has two getters and no setter for its list. */
  static final class Basket {
    private final List<String> content = new ArrayList<>();

    public List<String> getItems() {
      return content;
    }

    public List<String> getLines() {
      return content;
    }
  }

  @Test
  void listWithOnlyAGetterArrives() {
    Cart cart = new Cart();
    cart.items = List.of("b", "a");
    Basket basket = new Basket();
    basket.content.add("a");

    assertArrives("cart", cart, "{'items':['b','a'],'sorted':['a','b']}");
    assertArrives("basket", basket);
    assertThat(((Basket) receive("basket", "{'items':['a']}")).content).containsExactly("a");
  }

  record Login(
      @JsonProperty("user_name") String user,
      @JsonIgnore String password,
      @JsonProperty(access = JsonProperty.Access.WRITE_ONLY) String token) {}

  static final class Code {
    private final String text;

    @JsonCreator
    Code(String text) {
      this.text = Objects.requireNonNull(text);
    }

    @JsonValue
    String value() {
      return text;
    }
  }

  static final class Point {
    private final int position;

    @ConstructorProperties("x")
    Point(int x) {
      position = x;
    }

    public int getX() {
      return position;
    }
  }

  static final class Sku {
    private final String code;

    Sku(String code) {
      this.code = code;
    }

    @Override
    public String toString() {
      return code;
    }
  }

  record Label(@JsonSerialize(using = ToStringSerializer.class) Sku sku) {}

  @Test
  void annotationsOfJacksonDecide() {
    assertArrives("point", new Point(1));
    assertThat(show("point", new Point(1))).isEqualTo("{'x':1}");
    assertArrives("label", new Label(new Sku("a")), "{'sku':'a'}");
    assertThat(travel.argument(operation("login"), Route.REMOTE, new Login("ada", "x", "y")))
        .isEqualTo(new Login("ada", null, null));
    assertArrives("login", new Login("ada", null, null), "{'user_name':'ada'}");
    assertArrives("code", new Code("a"), "'a'");
  }

  static final class Page extends ArrayList<String> {
    private static final long serialVersionUID = 1L;

    public int total;
  }

  @Test
  void collectionIsRefusedOnceAFurtherFieldHoldsSomething() {
    Page page = new Page();
    page.add("a");
    assertArrives("page", page, "['a']");

    page.total = 1200;
    assertRefused("page", page, "the field total", "record");
  }
}
