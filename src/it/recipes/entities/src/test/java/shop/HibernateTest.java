package shop;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonManagedReference;
import io.vertx.core.Future;
import jakarta.persistence.CascadeType;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.Version;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import lombok.Getter;
import lombok.Setter;
import org.hibernate.Hibernate;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Entities as a closed session leaves them: with proxies, lazy collections and timestamps. */
@Timeout(120)
class HibernateTest {

  private static final Date PLACED = new Date(1_700_000_000_000L);

  @AutoClose
  private static final SessionFactory DATABASE =
      new Configuration()
          .addAnnotatedClasses(Customer.class, Purchase.class, Line.class)
          .setProperty("hibernate.connection.url", "jdbc:h2:mem:shop")
          .setProperty("hibernate.hbm2ddl.auto", "create")
          .buildSessionFactory();

  @AutoClose private final Served<Shop> shop = new Served<>(Shop.class);

  interface Shop {
    Future<Purchase> purchase(Purchase value);

    Future<Customer> customer(Customer value);

    Future<Reference> reference(Reference value);

    Future<List<Customer>> customers(List<Customer> value);
  }

  @Entity(name = "Customer")
  @JsonIgnoreProperties("hibernateLazyInitializer")
  public static class Customer {
    @Id @Getter @Setter private long id;
    @Getter @Setter private String name;
    @Setter private String password;
    @Version private int version;
    @ElementCollection private List<String> notes = new ArrayList<>();
    private long credit;

    @ManyToOne(fetch = FetchType.LAZY)
    private Customer referrer;

    public long credit() {
      return credit;
    }
  }

  @Entity(name = "Purchase")
  @Getter
  @Setter
  public static class Purchase {
    @Id private long id;
    private Date placed;

    @ManyToOne(fetch = FetchType.LAZY)
    private Customer customer;

    @OneToMany(mappedBy = "purchase", cascade = CascadeType.ALL)
    @JsonManagedReference
    private List<Line> lines = new ArrayList<>();
  }

  @Entity(name = "Line")
  @Getter
  @Setter
  public static class Line {
    @Id private long id;

    @ManyToOne(fetch = FetchType.LAZY)
    @JsonBackReference
    private Purchase purchase;
  }

  @BeforeAll
  static void fill() {
    Customer ada = new Customer();
    ada.setName("ada");
    ada.setPassword("hush");
    ada.notes.add("gold");
    ada.credit = 1200;
    ada.referrer = new Customer();
    ada.referrer.setId(1);
    Purchase purchase = new Purchase();
    purchase.setPlaced(PLACED);
    purchase.setCustomer(ada);
    Line line = new Line();
    line.setPurchase(purchase);
    purchase.getLines().add(line);
    DATABASE.inTransaction(
        session -> List.of(ada.referrer, ada, purchase).forEach(session::persist));
    DATABASE.inTransaction(session -> session.find(Customer.class, 0L).notes.add("early"));
  }

  private static Purchase loadPurchase() {
    return DATABASE.fromTransaction(
        session -> {
          Purchase purchase = session.find(Purchase.class, 0L);
          Hibernate.initialize(purchase.getCustomer());
          Hibernate.initialize(purchase.getLines());
          return purchase;
        });
  }

  @Test
  void entityArrivesWithItsDateItsLazyParentAndItsLines() {
    Purchase loaded = loadPurchase();
    assertThat(loaded.getCustomer().getClass()).isNotEqualTo(Customer.class);

    Purchase copy = shop.proxy().purchase(loaded).await();

    assertThat(copy.getPlaced()).isEqualTo(PLACED);
    assertThat(copy.getCustomer())
        .extracting("name", "credit", "password")
        .containsExactly("ada", 1200L, "hush");
    assertThat(shop.proxy().customer(loaded.getCustomer()).await().credit()).isEqualTo(1200);
    assertThat(copy.getLines()).singleElement().extracting(Line::getPurchase).isSameAs(copy);
  }

  @Test
  void proxyGetsTheVersionAndWhatIsNotLoadedStaysBehind() {
    Customer loaded = DATABASE.fromTransaction(session -> session.find(Customer.class, 0L));

    Customer copy = shop.proxy().customer(loaded).await();

    assertThat(copy)
        .extracting("version", "password", "notes", "referrer")
        .containsExactly(1, "hush", List.of(), null);
  }

  @Test
  void listOfProxiesArrivesWithWhatTheirMethodsShow() {
    List<Customer> proxies = List.of(loadPurchase().getCustomer());

    assertThat(shop.proxy().customers(proxies).await())
        .singleElement()
        .extracting("name", "credit")
        .containsExactly("ada", 1200L);
  }

  record Reference(@JsonIncludeProperties("id") Customer customer) {}

  @Test
  void idOfAProxyArrivesWithoutLoadingIt() {
    Customer lazy = DATABASE.fromTransaction(session -> session.getReference(Customer.class, 1L));

    assertThat(shop.proxy().reference(new Reference(lazy)).await().customer().getId()).isOne();
  }

  @Test
  void jsonCallerGetsNoPrivateField() {
    assertThat(shop.show("purchase", loadPurchase()).getJsonObject("customer").fieldNames())
        .containsExactlyInAnyOrder("id", "name");
  }
}
