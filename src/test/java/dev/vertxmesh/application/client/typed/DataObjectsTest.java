package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.application.client.typed.Travel.Route;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemKeyCertOptions;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The data objects of Vert.x, and those that applications write for its service proxies. */
class DataObjectsTest extends ValuesTestBase {

  interface Calls {
    Future<List<Amount>> amounts(List<Amount> value);

    Future<Customer> customer(Customer value);

    Future<Lossy> lossy(Lossy value);

    Future<Request> request(Request value);

    Future<DeploymentOptions> deployment(DeploymentOptions value);

    Future<DeliveryOptions> delivery(DeliveryOptions value);

    Future<HttpServerOptions> server(HttpServerOptions value);

    Future<HttpClientOptions> client(HttpClientOptions value);

    Future<VertxOptions> vertx(VertxOptions value);

    Future<PemKeyCertOptions> keys(PemKeyCertOptions value);
  }

  DataObjectsTest() {
    super(Calls.class);
  }

  static final class Amount {
    private long cents;

    Amount() {}

    Amount(JsonObject json) {
      cents = json.getLong("amount");
    }

    JsonObject toJson() {
      return JsonObject.of("amount", cents);
    }
  }

  @Test
  void classWithOnlyToJsonHasThatJson() {
    assertArrives(
        "amounts", List.of(new Amount(JsonObject.of("amount", 1200))), "[{'amount':1200}]");
  }

  static final class Customer {
    private String firstName;

    Customer() {}

    Customer(JsonObject json) {
      firstName = json.getString("first_name");
    }

    public String getFirstName() {
      return firstName;
    }

    JsonObject toJson() {
      return JsonObject.of("first_name", firstName);
    }
  }

  @Test
  void beanKeepsTheJsonOfItsGetters() {
    assertArrives("customer", new Customer(JsonObject.of("first_name", "a")), "{'firstName':'a'}");
  }

  static final class Request {
    private final MultiMap headers = MultiMap.caseInsensitiveMultiMap();
    public String path;

    Request() {}

    Request(JsonObject json) {
      path = json.getString("path");
      json.getJsonObject("headers").forEach(one -> headers.add(one.getKey(), "" + one.getValue()));
    }

    JsonObject toJson() {
      JsonObject all = new JsonObject();
      headers.forEach(all::put);
      return JsonObject.of("path", path, "headers", all);
    }
  }

  @Test
  void beanKeepsWhatOnlyItsToJsonHas() {
    Request request = new Request();
    for (String tenant : List.of("", "acme", "globex")) {
      if (!tenant.isEmpty()) {
        request.headers.set("tenant", tenant);
      }
      assertThat(((Request) copy("request", request)).toJson()).isEqualTo(request.toJson());
    }
  }

  static final class Lossy {
    private long cents;

    Lossy(JsonObject json) {
      cents = json.getLong("cents", 0L);
    }

    JsonObject toJson() {
      return JsonObject.of("amount", cents);
    }
  }

  @Test
  void ownConversionDecidesWhatArrives() {
    assertThat(copy("lossy", new Lossy(JsonObject.of("cents", 1200))))
        .extracting("cents")
        .isEqualTo(0L);
  }

  @Test
  void largeOptionsOfVertxArrive() {
    HttpServerOptions server =
        new HttpServerOptions()
            .setPort(8443)
            .setSsl(true)
            .setIdleTimeout(5)
            .setCompressionSupported(true);
    server.addWebSocketSubProtocol("chat").addEnabledCipherSuite("a").setMaxHeaderSize(99);
    HttpClientOptions client = new HttpClientOptions().setDefaultHost("shop").setTrustAll(true);
    VertxOptions vertx = new VertxOptions().setWorkerPoolSize(3);

    for (Route route : Route.values()) {
      assertThat(((HttpServerOptions) travel.result(operation("server"), route, server)).toJson())
          .isEqualTo(server.toJson());
    }
    assertThat(((HttpClientOptions) copy("client", client)).toJson()).isEqualTo(client.toJson());
    assertThat(((VertxOptions) copy("vertx", vertx)).toJson()).isEqualTo(vertx.toJson());
    assertThat(show("server", server)).contains("'port':8443");
  }

  @Test
  void dataObjectsOfVertxArrive() {
    DeploymentOptions deployment =
        new DeploymentOptions()
            .setInstances(3)
            .setThreadingModel(ThreadingModel.WORKER)
            .setConfig(JsonObject.of("port", 80));
    DeliveryOptions delivery = new DeliveryOptions().setSendTimeout(5).addHeader("a", "b");

    assertArrives("deployment", deployment);
    assertArrives("keys", new PemKeyCertOptions().addKeyPath("a").addCertValue(Buffer.buffer("b")));
    for (Route route : Route.values()) {
      assertThat(((DeliveryOptions) travel.result(operation("delivery"), route, delivery)).toJson())
          .isEqualTo(delivery.toJson());
    }
  }
}
