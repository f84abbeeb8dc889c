package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

/** What is read from a field is written to that field, whatever the code of its class does. */
class ConvertingClassesTest extends ValuesTestBase {

  interface Calls {
    Future<Price> price(Price value);

    Future<Email> email(Email value);

    Future<Login> login(Login value);

    Future<Digest> digest(Digest value);

    Future<Ticket> ticket(Ticket value);

    Future<List<Scaled>> scaled(List<Scaled> value);

    Future<List<Entry>> entries(List<Entry> value);

    Future<Refund> refund(Refund value);

    Future<Order> order(Order value);

    Future<Ranking> ranking(Ranking value);

    Future<Map<Sku, Long>> stock(Map<Sku, Long> value);

    Future<Menu> menu(Menu value);
  }

  ConvertingClassesTest() {
    super(Calls.class);
  }

  static final class Price {
    private final long cents;

    Price(long euros) {
      if (euros > 100) {
        throw new IllegalArgumentException("too expensive");
      }
      cents = 100 * euros;
    }

    public long getCents() {
      return cents;
    }
  }

  static final class Email {
    private final String address;

    Email(String text) {
      address = text.toLowerCase(Locale.ROOT);
    }

    public String getAddress() {
      return address;
    }
  }

  @Test
  void constructorDoesNotConvertTwice() {
    assertArrives("price", new Price(1), "{'cents':100}");
  }

  @Test
  void constructorThatRefusesTheValueOfItsFieldFailsTheCall() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> copy("price", new Price(12)))
        .withMessageContaining("too expensive");
  }

  @Test
  void jsonCallerIsRefusedIfAParameterOfAnotherNameWouldConvertAField() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> receive("price", "{'cents':1}"))
        .withMessageContainingAll("would convert the field cents", "@JsonProperty");
    assertThat(((Email) receive("email", "{'address':'A@b'}")).getAddress()).isEqualTo("a@b");
  }

  static final class Login {
    private final String user;
    private final String password;

    Login(String user, String password) {
      this.user = user;
      this.password = "hash of " + password;
    }

    String user() {
      return user;
    }

    boolean accepts(String plain) {
      return password.equals("hash of " + plain);
    }
  }

  /** No field can be the argument of its constructor. */
  static final class Digest {
    final int sum;

    Digest(String password) {
      sum = password.hashCode();
    }
  }

  @Test
  void digestArrivesOnceHashedAndOnlyAtAProxy() {
    assertArrives("login", new Login("ada", "hush"));
    assertArrives("digest", new Digest("hush"));
    assertThat(show("login", new Login("ada", "hush"))).isEqualTo("{'user':'ada'}");
    assertThat(((Login) receive("login", "{'password':'hush'}")).accepts("hush")).isTrue();
  }

  /** Its property is in euros, and its setter fills other fields too. */
  static final class Ticket {
    public int changes;
    private long price;
    private transient String label;

    public long getPrice() {
      return price / 100;
    }

    public void setPrice(long euros) {
      price = 100 * euros;
      label = euros + " EUR";
      changes++;
    }
  }

  @Test
  void fieldTravelsBesideAPropertyThatShowsSomethingElse() {
    Ticket ticket = new Ticket();
    ticket.setPrice(12);
    ticket.price += 34;

    assertArrives("ticket", ticket, "{'changes':1,'price':12,'price$':1234}");
    assertThat(((Ticket) copy("ticket", ticket)).label).isEqualTo("12 EUR");
    assertThat(show("ticket", ticket)).isEqualTo("{'changes':1,'price':12}");
    assertThat(((Ticket) receive("ticket", "{'changes':0,'price':1,'price$':7}")).price)
        .isEqualTo(100);
  }

  @Test
  void proxyOfThePreviousReleaseSendsOnlyTheProperty() {
    assertThat(((Ticket) fromProxy("ticket", "{'price':12}")).price).isEqualTo(1200);
  }

  record Scaled(long cents) {
    Scaled {
      cents *= 100;
    }
  }

  sealed interface Entry {}

  record Refund(long cents) implements Entry {
    @Override
    public long cents() {
      return -cents;
    }
  }

  @Test
  void recordArrivesEqualUnlessItsConstructorConverts() {
    assertThat(copy("refund", new Refund(1200))).isEqualTo(new Refund(1200));
    assertThat(copy("entries", List.of(new Refund(1200)))).isEqualTo(List.of(new Refund(1200)));
    assertThat(show("refund", new Refund(1200))).isEqualTo("{'cents':-1200}");
    assertRefused("scaled", List.of(new Scaled(12)), "at /0: ", "component cents", "factory");
  }

  static final class Order {
    private LongUnaryOperator discount = off(0);

    static LongUnaryOperator off(int percent) {
      return cents -> cents * (100 - percent) / 100;
    }

    long total() {
      return discount.applyAsLong(1000);
    }
  }

  @Test
  void fieldOfAnInterfaceTypeArrivesOnlyAsTheConstructorFillsIt() {
    Order order = new Order();
    assertThat(((Order) copy("order", order)).total()).isEqualTo(1000);

    order.discount = Order.off(20);
    assertRefused("order", order, "the field discount", "would stay behind");
  }

  record Score(int points) {}

  static final class Ranking {
    final SortedSet<Score> best = new TreeSet<>(Comparator.comparing(Score::points).reversed());
    SortedSet<String> names = new TreeSet<>();
    final String title;
    final Comparator<Score> fixed = Comparator.comparing(Score::points).reversed();
    Comparator<Score> chosen = Comparator.comparing(Score::points);

    Ranking(String title) {
      this.title = title;
    }

    public SortedSet<Score> getBest() {
      return best;
    }
  }

  @Test
  void composedFunctionIsNoLossOnlyInAFinalField() {
    Ranking ranking = new Ranking("chess");
    ranking.chosen = Comparator.comparing(Score::toString);
    assertRefused("ranking", ranking, "the field chosen");

    ranking.chosen = null;
    assertThat(((Ranking) copy("ranking", ranking)).fixed.compare(new Score(2), new Score(1)))
        .isNegative();
  }

  @Test
  void finalCollectionKeepsItsComparator() {
    Ranking ranking = new Ranking("chess");
    ranking.chosen = null;
    ranking.best.addAll(List.of(new Score(1), new Score(3)));

    Ranking copy = (Ranking) copy("ranking", ranking);
    copy.best.add(new Score(2));

    assertThat(copy.best).extracting(Score::points).containsExactly(3, 2, 1);
    ranking.names = new TreeSet<>(List.of("a", "b")).descendingSet();
    assertRefused("ranking", ranking, "the field names", "another order");
  }

  record Sku(String code) {
    @Override
    public String toString() {
      return "SKU " + code;
    }
  }

  @Test
  void keyThatItsTextDoesNotRebuildIsRefused() {
    assertRefused("stock", Map.of(new Sku("a"), 1L), "Sku cannot be the key");
  }

  /** Its getter copies, and its setter links and numbers the items. */
  static final class Menu {
    private List<Menu> items = new ArrayList<>();
    transient Menu parent;
    public int position;

    public List<Menu> getItems() {
      return List.copyOf(items);
    }

    public void setItems(List<Menu> all) {
      items = new ArrayList<>(all);
      items.forEach(item -> item.parent = this);
      items.forEach(item -> item.position++);
    }
  }

  @Test
  void setterFillsWhatIsTransientAndChangesNoState() {
    Menu menu = new Menu();
    menu.setItems(List.of(new Menu()));

    assertArrives("menu", menu, "{'items':[{'items':[],'position':1}],'position':0}");
    Menu copy = (Menu) copy("menu", menu);
    assertThat(copy.items.get(0).parent).isSameAs(copy);
  }
}
