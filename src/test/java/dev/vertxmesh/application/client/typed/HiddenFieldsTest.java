package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.vertx.core.Future;
import java.beans.Transient;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A hidden field travels between a proxy and its verticle, and to nobody else. */
@Timeout(60)
class HiddenFieldsTest extends ValuesTestBase {

  interface Calls {
    Future<User> user(User value);

    Future<Object> any(Object value);

    Future<Report> report(Report value);

    Future<Login> login(Login value);

    Future<Card> card(Card value);

    Future<Service> service(Service value);

    Future<Folder> folder(Folder value);

    Future<Link> link(Link value);

    Future<Tree> tree(Tree value);

    Future<Shape> shape(Shape value);

    Future<Flags> flags(Flags value);

    Future<Account> account(Account value);

    Future<Limits> limits(Limits value);

    Future<Rule> rule(Rule value);

    Future<Parcel> parcel(Parcel value);

    Future<Member> member(Member value);

    Future<Signup> signup(Signup value);

    Future<Device> device(Device value);
  }

  HiddenFieldsTest() {
    super(Calls.class);
  }

  static final class Client {
    public String host = "pay";
    String apiKey;
  }

  static final class User {
    public String name = "ada";
    String password;
    String number = "0000";
    boolean approved;
    Client client;
    @JsonIgnore transient String session;

    public String getSession() {
      return session;
    }

    public void setPassword(String plain) {
      password = "hash of " + plain.strip();
    }

    public String getLast2() {
      return number.substring(2);
    }

    static User withSecrets() {
      User user = new User();
      user.setPassword("hush");
      user.number = "4242";
      user.approved = true;
      user.client = new Client();
      user.client.apiKey = "hush";
      return user;
    }
  }

  @Test
  void proxyGetsHiddenFieldsAsTheyAre() {
    assertArrives("user", User.withSecrets());
    assertArrives("user", new User());
  }

  @Test
  void jsonCallerNeitherSeesNorSetsThem() {
    assertThat(show("user", User.withSecrets())).isEqualTo("{'name':'ada','last2':'42'}");
    assertThat(receive("user", "{'approved':true,'number':'1','client':{},'password':'a'}"))
        .extracting("approved", "number", "client", "password")
        .containsExactly(false, "0000", null, "hash of a");
  }

  public static final class Account {
    private long cents;
    private String password;
    private String token;

    public long cents() {
      return cents;
    }

    String password() {
      return password;
    }

    @Transient
    public String getToken() {
      return token;
    }
  }

  @Test
  void internalMethodIsNoAccessorAndATransientPropertyStaysBehind() {
    Account account = new Account();
    account.cents = 1200;
    account.password = "hush";
    account.token = "hush";

    assertThat(show("account", account)).isEqualTo("{'cents':1200}");
    assertThat(copy("account", account))
        .extracting("cents", "password", "token")
        .containsExactly(1200L, "hush", null);
  }

  record Report(Map<String, Object> details, User author) {}

  @Test
  void valueInAnObjectHasNone() {
    User user = User.withSecrets();
    Map<String, Object> shown = Map.of("name", "ada", "last2", "42");

    Report report = (Report) copy("report", new Report(Map.of("by", List.of(user)), user));

    assertThat(copy("any", user)).isEqualTo(shown);
    assertThat(report.details()).isEqualTo(Map.of("by", List.of(shown)));
    assertThat(report.author().number).isEqualTo("4242");
  }

  @JsonIgnoreProperties("answer")
  static final class Login {
    private final String user;
    private final String password;
    final transient String token;
    final String answer;
    private final String pin;

    Login(String user, String password, String token, String answer, String pin) {
      this.user = user;
      this.password = password;
      this.token = token;
      this.answer = answer;
      this.pin = pin;
    }

    public String getUser() {
      return user;
    }

    @JsonIgnore
    public String getPassword() {
      return password;
    }

    @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
    public String getPin() {
      return pin;
    }
  }

  @Test
  void exclusionsHoldInAClassWithOnlyAConstructor() {
    Login login = new Login("ada", "hush", "hush", "hush", "hush");

    assertThat(show("login", login)).isEqualTo("{'user':'ada'}");
    assertArrives("login", new Login("ada", null, null, null, null), "{'user':'ada'}");
    assertThat(receive("login", "{'password':'a','token':'a','answer':'a','pin':'a'}"))
        .extracting("password", "token", "answer", "pin")
        .containsExactly(null, null, null, "a");
  }

  static final class Card {
    private String number;
    private String note;
    private String code;
    boolean isValid;

    @JsonIgnoreProperties("host")
    private Client client;

    String number() {
      return "**" + number.substring(2);
    }

    Optional<String> note() {
      return Optional.ofNullable(note);
    }

    @JsonIgnore
    String code() {
      return code;
    }

    Client client() {
      return client;
    }
  }

  @Test
  void classWithoutPropertiesShowsItsAccessors() {
    Card card = new Card();
    card.number = "4242";
    card.note = "gold";
    card.isValid = true;
    card.client = new Client();
    assertArrives("card", card);

    card.code = "hush";
    assertThat(show("card", card)).isEqualTo("{'number':'**42','note':'gold','client':{}}");
    assertThat(copy("card", card)).extracting("code").isNull();
    assertThat(receive("card", "{'isValid':true}")).extracting("isValid").isEqualTo(false);
  }

  @JsonIgnoreType
  interface Confidential {}

  record ApiKey(String text) implements Confidential {}

  public static final class Member {
    private String name = "ada";
    private String password = "hush";

    public String getName() {
      return name;
    }

    public String password() {
      return password;
    }
  }

  public static final class Signup {
    private final String name;
    private final String password;
    private final String pin;

    Signup(String name, String password, String pin) {
      this.name = name;
      this.password = password;
      this.pin = pin;
    }

    public String getName() {
      return name;
    }

    public String password() {
      return password;
    }

    boolean hasPin(String other) {
      return pin.equals(other);
    }
  }

  public static final class Device {
    private int port = 502;
    private ApiKey key;

    public int port() {
      return port;
    }

    public ApiKey key() {
      return key;
    }
  }

  @Test
  void classWithAPropertyShowsNoAccessorAndNoArgumentOfItsConstructor() {
    assertThat(show("member", new Member())).isEqualTo("{'name':'ada'}");
    assertThat(receive("member", "{'password':'a'}")).extracting("password").isEqualTo("hush");
    assertThat(show("signup", new Signup("ada", "hush", "hush"))).isEqualTo("{'name':'ada'}");
    assertArrives("signup", new Signup("ada", "hush", "1234"));
    assertThat(((Signup) receive("signup", "{'pin':'1'}")).hasPin("1")).isTrue();
  }

  @Test
  void typeThatInheritsItsExclusionTravelsToNobody() {
    Device device = new Device();
    device.key = new ApiKey("hush");

    assertThat(show("device", device)).isEqualTo("{'port':502}");
    assertThat(((Device) copy("device", device)).key()).isNull();
  }

  static final class Limits {
    public String name = "api";
    OptionalInt rate = OptionalInt.of(1);
    Optional<String> owner = Optional.of("ada");
    Optional<Optional<String>> deputy = Optional.of(Optional.of("bob"));
  }

  @Test
  void emptyOptionalArrivesEmpty() {
    Limits limits = new Limits();
    limits.rate = OptionalInt.empty();
    limits.owner = Optional.empty();
    limits.deputy = Optional.empty();

    assertArrives("limits", limits);
  }

  static final class Service {
    public int port;
    final ObjectMapper mapper = new ObjectMapper();
    final Random random = new Random();
    final Object lock = new Object();
    final Map<String, Object> cache = new HashMap<>();
    final Map<String, Long> counts = new ConcurrentHashMap<>();
    final LongAdder total = new LongAdder();
    Class<?> kind = String.class;
    Supplier<String> source;
    Holder holder;
    long calls;
  }

  record Holder(Runnable task, List<String> notes) {}

  @Test
  void helperThatTheReceiverFillsIsNoLoss() {
    Service service = new Service();
    service.cache.put("ada", new Client());
    service.calls = 3;

    Service copy = (Service) copy("service", service);

    assertThat(copy.calls).isEqualTo(3);
    assertThat(copy.cache).isEqualTo(Map.of("ada", Map.of("host", "pay")));
    assertThat(copy.mapper).isNotNull().isNotSameAs(service.mapper);
    assertThat(copy.lock).isExactlyInstanceOf(Object.class);
    assertThat(copy.counts).isInstanceOf(ConcurrentHashMap.class);
  }

  @Test
  void anyOtherHelperIsRefused() {
    Service service = new Service();
    service.source = () -> "a";
    assertRefused("service", service, "the field source", "Supplier cannot travel", "transient");

    service.source = null;
    service.holder = new Holder(() -> {}, List.of("a"));
    assertRefused("service", service, "/holder/task");

    service.holder = null;
    service.kind = Long.class;
    assertRefused("service", service, "the field kind");

    service.kind = String.class;
    service.total.increment();
    assertRefused("service", service, "the field total");
  }

  static final class Folder {
    final List<Folder> folders = new ArrayList<>();
    Folder parent;

    Folder add() {
      Folder child = new Folder();
      child.parent = this;
      folders.add(child);
      return child;
    }
  }

  static final class Link {
    public int id;
    Link next;

    static Link chain(int length) {
      Link first = null;
      for (int index = 0; index < length; index++) {
        Link link = new Link();
        link.next = first;
        first = link;
      }
      return first;
    }
  }

  @Test
  void fieldThatClosesACycleOrIsTooDeepIsRefused() {
    Folder root = new Folder();
    root.add().add();

    assertRefused("folder", root, "/folders/0/parent", "cycle", "transient");
    assertArrives("link", Link.chain(20));
    assertRefused("link", Link.chain(5_000), "/next/next", "too many levels");
  }

  /** Its fields are not named like its properties. */
  static final class Tree {
    private List<Tree> mChildren = new ArrayList<>();

    public List<Tree> getChildren() {
      return Collections.unmodifiableList(mChildren);
    }

    public void setChildren(List<Tree> children) {
      mChildren = children;
    }
  }

  @Test
  void fieldBehindAPropertyIsNotSentTwice() {
    Tree tree = new Tree();
    tree.setChildren(List.of(new Tree()));

    assertArrives("tree", tree, "{'children':[{'children':[],'mChildren':[]}]}");
  }

  static final class Parcel {
    private Client mSender = new Client();
    Client payer = new Client();

    public Client getSender() {
      return mSender;
    }

    public void setSender(Client sender) {
      mSender = sender;
    }
  }

  @Test
  void fieldThatEqualsAnotherPropertyArrives() {
    Parcel parcel = new Parcel();
    assertArrives("parcel", parcel);

    parcel.getSender().host = "shop";
    parcel.payer = parcel.getSender();
    assertArrives("parcel", parcel);
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
  @JsonSubTypes(@JsonSubTypes.Type(value = Circle.class, name = "circle"))
  abstract static class Shape {
    String type;
  }

  static final class Circle extends Shape {
    Shape inner;
  }

  @Test
  void hiddenFieldDoesNotReplaceTheNameOfItsType() {
    Circle circle = new Circle();
    circle.inner = new Circle();

    assertArrives("shape", circle, "{'type':'circle','inner':{'type':'circle','inner':null}}");
  }

  record Flags(int id, BitSet bits) {}

  @Test
  void partThatWouldArriveEmptyIsRefusedUnlessItIsNull() {
    assertArrives("flags", new Flags(1, null));
    assertRefused(
        "flags", new Flags(1, BitSet.valueOf(new long[] {5})), "at /bits", "arrive empty");
  }

  /** None of its state can travel. */
  static final class Hooks {
    Runnable before;
    Comparable<String> order;
    List<Runnable> after = List.of();
    UnpooledByteBufAllocator buffers;
  }

  static final class Rule {
    public Hooks shown;
    Hooks hidden;
  }

  @Test
  void classWithoutDataArrivesWhileItsFieldsAreNullOrEmpty() {
    Rule rule = new Rule();
    rule.shown = new Hooks();
    rule.hidden = new Hooks();

    assertArrives("rule", rule);
    assertThat(show("rule", rule)).isEqualTo("{'shown':{}}");
  }

  @Test
  void classWithoutDataIsRefusedOnceAFieldHoldsSomething() {
    List<Consumer<Hooks>> changes =
        List.of(
            hooks -> hooks.before = () -> {},
            hooks -> hooks.order = "a",
            hooks -> hooks.after = List.of(() -> {}));
    for (Consumer<Hooks> change : changes) {
      Rule rule = new Rule();
      rule.hidden = new Hooks();
      change.accept(rule.hidden);
      assertRefused("rule", rule, "at /hidden", "would stay behind");

      rule.shown = rule.hidden;
      assertRefused("rule", rule, "at /shown", "would stay behind");
    }
  }

  @Test
  void helperIsRefusedAlthoughItsConstructorTakesABoolean() {
    Rule rule = new Rule();
    rule.shown = new Hooks();
    rule.shown.buffers = new UnpooledByteBufAllocator(false);

    assertRefused("rule", rule, "at /shown", "would stay behind");
  }
}
