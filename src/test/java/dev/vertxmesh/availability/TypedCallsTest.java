package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.application.client.typed.Peer;
import dev.vertxmesh.application.client.typed.TypedInterface;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.testing.TestMesh;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.tools.ToolProvider;
import kotlin.Metadata;
import kotlin.Unit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code serve} and {@code proxy}. */
@Tag("slow")
@Timeout(120)
class TypedCallsTest {

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  private final AtomicInteger starts = new AtomicInteger();

  record Payment(String customer, long cents) {}

  interface Billing {
    Future<Payment> book(Payment payment);
  }

  record NewPayment(String customer, long cents, int discount, Optional<String> note) {}

  interface NewBilling {
    Future<NewPayment> book(NewPayment payment);

    default Future<String> version() {
      return Future.succeededFuture("new");
    }
  }

  interface Store<T> {
    Future<List<T>> add(T item);
  }

  interface Payments extends Store<Payment> {}

  interface Overloaded {
    Future<Void> book(int cents);

    Future<Void> book(String cents);
  }

  interface Blocking {
    int total();
  }

  /** What Kotlin makes of {@code data class Invoice(val xRef: String, val isPaid: Boolean)}. */
  @Metadata
  public static final class Invoice {
    private final String xRef;
    private final boolean isPaid;

    public Invoice(String first, boolean second) {
      xRef = first;
      isPaid = second;
    }

    public String getXRef() {
      return xRef;
    }

    public boolean isPaid() {
      return isPaid;
    }

    public String component1() {
      return xRef;
    }

    public boolean component2() {
      return isPaid;
    }
  }

  interface Invoices {
    Future<Unit> add(Invoice invoice);
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private <T> Supplier<Deployable> serving(Class<T> type, T target) {
    return () ->
        context -> {
          starts.incrementAndGet();
          return MeshContext.of(context).serve(type, target);
        };
  }

  private <T> ActorMesh supervise(Class<T> type, T target) {
    return mesh.supervise("served", serving(type, target)).await();
  }

  private static MeshException failure(Future<?> call) {
    return catchThrowableOfType(MeshException.class, call::await);
  }

  private static DeliveryOptions action(String name) {
    return new DeliveryOptions().addHeader("action", name);
  }

  @Test
  void valuesArriveEqualThroughEachKindOfProxy() {
    ActorMesh one = mesh.singleton("one", Samples.Verticle::new).await();
    ActorMesh many = mesh.spread("many", 3, Samples.Verticle::new).await();
    Map<String, JsonObject> keys = Map.of("pump", new JsonObject());
    KeyedMesh keyed =
        mesh.perKey("keyed", () -> Future.succeededFuture(keys), key -> new Samples.Verticle())
            .await();

    Samples.assertEqualValues(one.proxy(Samples.class));
    Samples.assertEqualValues(many.proxy(Samples.class, "ada"));
    Samples.assertEqualValues(keyed.proxy(Samples.class, "pump"));

    assertThat(failure(keyed.proxy(Samples.class, "other").nothing()).code()).isEqualTo(404);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> many.proxy(Samples.class))
        .withMessageContaining("3 ranks");
    JsonObject request =
        JsonObject.of("mesh", "keyed", "key", "pump", "method", "sum", "body", List.of(1, 2, 3));
    JsonObject answer =
        vertx
            .eventBus()
            .<JsonObject>request("mesh.controller.keyed", request, action("ask-key"))
            .await()
            .body();
    assertThat(answer.getLong("body")).isEqualTo(6);
  }

  @Test
  void inheritedMethodsHaveTheirTypeArguments() {
    Payments payments =
        supervise(Payments.class, item -> Future.succeededFuture(List.of(item)))
            .proxy(Payments.class);

    assertThat(payments.add(new Payment("ada", 1)).await()).containsExactly(new Payment("ada", 1));
    assertThat(new ArrayList<>(Set.of(payments))).containsExactly(payments);
    assertThat(payments.toString()).contains("served");
  }

  @Test
  void kotlinsDataClassesUnitAndPrimitiveTypesWork() {
    List<Invoice> added = new ArrayList<>();
    ActorMesh served =
        supervise(
            Invoices.class,
            invoice -> Future.succeededFuture(added.add(invoice)).map(Unit.INSTANCE));
    ActorMesh samples = mesh.supervise("samples", Samples.Verticle::new).await();

    assertThat(served.proxy(Invoices.class).add(new Invoice("a", true)).await())
        .isSameAs(Unit.INSTANCE);
    assertThat(added).usingRecursiveComparison().isEqualTo(List.of(new Invoice("a", true)));
    assertThat(samples.ask(0, JsonArray.of(1, 2, 3), long.class, action("sum")).await())
        .isEqualTo(6L);
    assertThat(failure(samples.ask(0, null, long.class, action("nothing"))))
        .hasMessageContaining("null, not a long");
  }

  @Test
  void unsuitableInterfaceIsRefusedOnBothSides() {
    ActorMesh served = supervise(Billing.class, Future::succeededFuture);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> served.proxy(Overloaded.class))
        .withMessageContaining("Overloaded.book is overloaded");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> served.proxy(Blocking.class))
        .withMessageContaining("Blocking.total returns int");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> deployAlone(serving(Blocking.class, () -> 1).get()))
        .withMessageContaining("Blocking.total returns int");
    Deployable twice =
        context ->
            MeshContext.of(context)
                .serve(Billing.class, Future::succeededFuture)
                .compose(
                    first ->
                        MeshContext.of(context).serve(NewBilling.class, Future::succeededFuture));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> deployAlone(twice))
        .withMessageContaining("already serves Billing");
  }

  private void deployAlone(Deployable verticle) {
    vertx
        .deployVerticle(verticle, TestMesh.alone("a", 0, Extent.of("actors", 1), new JsonObject()))
        .await();
  }

  @Test
  void failedFutureOrBadMessageFailsOnlyItsCall() {
    ActorMesh served =
        supervise(
            Billing.class,
            payment ->
                Future.failedFuture(
                    payment.cents() > 0
                        ? new ReplyException(ReplyFailure.RECIPIENT_FAILURE, 402, "no credit")
                        : new IllegalStateException()));
    Billing billing = served.proxy(Billing.class);

    assertRefused(billing.book(new Payment("ada", 1)), 402, "no credit");
    assertRefused(billing.book(new Payment("ada", 0)), 500, "IllegalStateException");
    assertRefused(served.proxy(NewBilling.class).version(), 501, "no method 'version'");
    assertRefused(served.ask(0, "text"), 501, "the header 'action'");
    assertRefused(served.ask(0, "text", Object.class, action("book")), 400, "JSON array");
    JsonArray fraction = JsonArray.of(JsonObject.of("cents", 1.5));
    assertRefused(served.ask(0, fraction, Object.class, action("book")), 400, "at /cents");
    assertThat(starts).hasValue(1);
  }

  private static void assertRefused(Future<?> call, int code, String text) {
    MeshException refused = failure(call);
    assertThat(refused).hasMessageContaining(text);
    assertThat(refused.kind()).isEqualTo(FailureKind.REFUSED);
    assertThat(refused.code()).isEqualTo(code);
  }

  @Test
  void exceptionFollowsOnEscape() {
    Billing throwing = payment -> Future.succeededFuture(new Payment(payment.customer(), 0));
    for (EscapeAction action : List.of(EscapeAction.ISOLATE, EscapeAction.FAIL)) {
      starts.set(0);
      ActorSpec spec = ActorSpec.of(action.name(), serving(Billing.class, throwing));
      Billing billing = mesh.supervise(spec.onEscape(action)).await().proxy(Billing.class);

      MeshException threw = failure(billing.book(null));

      assertThat(threw).hasMessageContaining("NullPointerException");
      assertThat(threw.kind()).isEqualTo(FailureKind.THREW);
      assertThat(billing.book(new Payment("ada", 1)).await().customer()).isEqualTo("ada");
      assertThat(starts).hasValue(action == EscapeAction.FAIL ? 2 : 1);
    }
  }

  @Test
  void rollingUpdateThatAddsAMethodAndAFieldFailsNoCall() {
    List<Vertx> nodes = OwnVertx.cluster(2);
    try {
      Mesh first = Mesh.create(nodes.get(0));
      Billing old =
          first
              .singleton("billing", serving(Billing.class, Future::succeededFuture))
              .await()
              .proxy(Billing.class);
      Payment payment = new Payment("ada", 5);
      assertThat(old.book(payment).await()).isEqualTo(payment);
      NewBilling updated =
          Mesh.create(nodes.get(1))
              .singleton("billing", serving(NewBilling.class, Future::succeededFuture))
              .await()
              .proxy(NewBilling.class);
      NewPayment noted = new NewPayment("ada", 5, 1, Optional.of("note"));
      assertThat(updated.book(noted).await())
          .isEqualTo(new NewPayment("ada", 5, 0, Optional.empty()));

      Future<Void> left = first.leave();
      do {
        assertThat(old.book(payment).await()).isEqualTo(payment);
        assertThat(updated.book(noted).await().cents()).isEqualTo(5);
      } while (!left.isComplete());

      assertThat(updated.book(noted).await()).isEqualTo(noted);
      assertThat(old.book(payment).await()).isEqualTo(payment);
      assertThat(updated.version().await()).isEqualTo("new");
    } finally {
      nodes.forEach(node -> node.close().await());
    }
  }

  @Test
  void moduleMustExportOrOpenItsTypes(@TempDir Path folder) throws Exception {
    String api = "interface Api { io.vertx.core.Future<%s> call(); }";
    Map<String, String> sources =
        Map.of(
            "module-info",
            "module app { exports shown; opens opened; }",
            "shown/Api",
            "package shown; public " + api.formatted("Value"),
            "shown/Value",
            "package shown; public record Value(int count) {}",
            "shown/Beans",
"""
package shown;
public interface Beans {
  io.vertx.core.Future<Bean> bean();
  io.vertx.core.Future<Hiding> hiding();
  class Bean {
    private int count = 3;
    public int getCount() { return count; }
    public void setCount(int other) { count = other; }
  }
  class Hiding extends Bean { private int version = 1; }
}""",
            "shown/Leak",
            "package shown; public " + api.formatted("hidden.Value").replace("Api", "Leak"),
            "opened/Api",
            "package opened; " + api.formatted("Value"),
            "opened/Value",
            "package opened; record Value(int count) {}",
            "hidden/Api",
            "package hidden; public " + api.formatted("String"),
            "hidden/Value",
            "package hidden; public record Value(int count) {}");
    ClassLoader module = compileModule(folder, sources);
    Supplier<Deployable> counting =
        () ->
            context ->
                vertx
                    .eventBus()
                    .consumer(
                        MeshContext.of(context).inbox(),
                        ask -> ask.reply(JsonObject.of("count", 3)))
                    .completion();
    ActorMesh served = mesh.supervise("served", counting).await();

    for (String name : List.of("shown.Api", "opened.Api")) {
      Class<?> type = module.loadClass(name);
      TypedInterface.Operation call = TypedInterface.of(type).find("call");
      Object value = ((Future<?>) call.method().invoke(served.proxy(type))).await();
      assertThat(call.encodeResult(value, Peer.JSON)).isEqualTo(JsonObject.of("count", 3));
    }
    TypedInterface beans = TypedInterface.of(module.loadClass("shown.Beans"));
    Object bean = beans.find("bean").decodeResult(JsonObject.of("count", 4));
    Object hiding = module.loadClass("shown.Beans$Hiding").getConstructor().newInstance();
    assertThat(beans.find("bean").encodeResult(bean, Peer.PROXY)).hasToString("{\"count\":4}");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> beans.find("hiding").encodeResult(hiding, Peer.PROXY))
        .withMessageContainingAll("the field version", "opens shown;");
    for (String name : List.of("hidden.Api", "shown.Leak")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> served.proxy(module.loadClass(name)))
          .withMessageContaining("add \"opens hidden;\" to module app");
    }
  }

  private ClassLoader compileModule(Path folder, Map<String, String> sources) throws Exception {
    Path classes = folder.resolve("classes");
    Path core = Path.of(Future.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "-proc:none", "--add-reads=app=ALL-UNNAMED", "-cp", "" + core, "-d", "" + classes));
    for (Map.Entry<String, String> source : sources.entrySet()) {
      Path file = folder.resolve(source.getKey() + ".java");
      Files.createDirectories(file.getParent());
      arguments.add(Files.writeString(file, source.getValue()).toString());
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, arguments.toArray(String[]::new)))
        .isZero();
    ModuleLayer boot = ModuleLayer.boot();
    ModuleLayer.Controller layer =
        ModuleLayer.defineModulesWithOneLoader(
            boot.configuration()
                .resolve(ModuleFinder.of(classes), ModuleFinder.of(), Set.of("app")),
            List.of(boot),
            getClass().getClassLoader());
    layer.addReads(layer.layer().findModule("app").orElseThrow(), Future.class.getModule());
    return layer.layer().findLoader("app");
  }
}
