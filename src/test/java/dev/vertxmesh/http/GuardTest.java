package dev.vertxmesh.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authentication.AuthenticationProvider;
import io.vertx.ext.auth.authentication.TokenCredentials;
import io.vertx.ext.auth.authentication.UsernamePasswordCredentials;
import io.vertx.ext.auth.oauth2.OAuth2Auth;
import io.vertx.ext.auth.oauth2.OAuth2Options;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.APIKeyHandler;
import io.vertx.ext.web.handler.AuthenticationHandler;
import io.vertx.ext.web.handler.BasicAuthHandler;
import io.vertx.ext.web.handler.ChainAuthHandler;
import io.vertx.ext.web.handler.HttpException;
import io.vertx.ext.web.handler.OAuth2AuthHandler;
import io.vertx.ext.web.handler.RedirectAuthHandler;
import io.vertx.ext.web.handler.SessionHandler;
import io.vertx.ext.web.handler.SimpleAuthenticationHandler;
import io.vertx.ext.web.sstore.LocalSessionStore;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Guards in a shop that has sessions and a login of its own. Each test is one browser. */
@Tag("slow")
@Timeout(60)
class GuardTest {

  private static final String[] OPERATOR = basic("ada:secret");

  private final Vertx vertx = Vertx.vertx();
  private final Router shop = Router.router(vertx);
  private final CookieManager cookies = new CookieManager();
  private final HttpClient browser = HttpClient.newBuilder().cookieHandler(cookies).build();
  private final Logger logger = (Logger) LoggerFactory.getLogger(Guard.class);
  private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();
  private final int port =
      vertx.createHttpServer().requestHandler(shop).listen(0, "127.0.0.1").await().actualPort();

  /** Answers in a later turn, as a database does. It throws if the password is missing. */
  private final AuthenticationProvider operators =
      credentials -> {
        String secret =
            credentials instanceof UsernamePasswordCredentials given
                ? given.getPassword()
                : ((TokenCredentials) credentials).getToken();
        Future<User> outcome =
            secret.equals("secret")
                ? Future.succeededFuture(User.fromName("ada"))
                : Future.failedFuture("the password is wrong");
        return vertx.timer(1).compose(due -> outcome);
      };

  private final AuthenticationHandler basic = BasicAuthHandler.create(operators);
  private final AuthenticationHandler form = RedirectAuthHandler.create(operators, "/form");

  @BeforeEach
  void openShop() {
    logger.setLevel(Level.WARN);
    warnings.start();
    logger.addAppender(warnings);
    shop.route().handler(SessionHandler.create(LocalSessionStore.create(vertx)));
    shop.get("/login/:name")
        .handler(
            SimpleAuthenticationHandler.create()
                .authenticate(
                    request -> Future.succeededFuture(User.fromName(request.pathParam("name")))))
        .handler(RoutingContext::end);
    shop.get("/me").handler(request -> request.end(name(Optional.ofNullable(request.user()))));
    shop.get("/staff").handler(request -> request.end("" + request.session().put("staff", true)));
    shop.route()
        .failureHandler(request -> request.response().setStatusCode(request.statusCode()).end());
  }

  @AfterEach
  void close() {
    logger.detachAppender(warnings);
    logger.setLevel(null);
    vertx.close().await();
  }

  private static String name(Optional<User> user) {
    return user.map(User::subject).orElse("nobody");
  }

  private static String[] basic(String pair) {
    String encoded = Base64.getEncoder().encodeToString(pair.getBytes(UTF_8));
    return new String[] {"Authorization", "Basic " + encoded};
  }

  private void mount(String path, Handler<RoutingContext> guard) {
    Router page = Router.router(vertx);
    new Guard(guard).mount(page);
    page.route().handler(request -> request.end(name(Guard.user(request))));
    shop.route(path + "*").subRouter(page);
  }

  private HttpResponse<String> get(String path, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .version(HttpClient.Version.HTTP_1_1);
    if (headers.length > 0) {
      request.headers(headers);
    }
    return browser.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
  }

  private List<String> sessionIds() {
    return cookies.getCookieStore().getCookies().stream().map(Object::toString).toList();
  }

  private Handler<RoutingContext> followedByAStep(AuthenticationHandler login) {
    Router steps = Router.router(vertx);
    steps.route().handler(login).handler(request -> vertx.setTimer(1, due -> request.next()));
    return steps::handleContext;
  }

  private Handler<RoutingContext> withPassword(String kind) {
    Router steps = Router.router(vertx);
    steps.route().handler(basic);
    return switch (kind) {
      case "plain" -> basic;
      case "any" -> ChainAuthHandler.any().add(APIKeyHandler.create(operators)).add(basic);
      case "all" -> ChainAuthHandler.all().add(basic).add(ChainAuthHandler.any().add(basic));
      case "wrapped" -> request -> basic.handle(request.put("area", "operations"));
      case "session" ->
          request -> basic.handle(request.put("staff", request.session().get("staff")));
      case "step" -> followedByAStep(basic);
      case "later" -> request -> vertx.setTimer(1, due -> basic.handle(request));
      default -> steps::handleContext;
    };
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "any", "all", "wrapped", "session", "later", "router", "step"})
  void customerNeedsThePasswordAndStaysACustomer(String kind) {
    mount("/mesh/", withPassword(kind));
    get("/login/carl");
    List<String> session = sessionIds();

    HttpResponse<String> refused = get("/mesh/");
    assertThat(refused.statusCode()).isEqualTo(401);
    assertThat(refused.headers().firstValue("WWW-Authenticate")).isPresent();
    assertThat(get("/mesh/", basic("ada:guess")).statusCode()).isEqualTo(401);
    assertThat(get("/mesh/", basic("ada")).statusCode()).isEqualTo(500);
    assertThat(get("/mesh/", OPERATOR).body()).isEqualTo("ada");

    assertThat(get("/mesh/").statusCode()).isEqualTo(401);
    assertThat(get("/me").body()).isEqualTo("carl");
    assertThat(sessionIds()).isEqualTo(session);
    assertThat(warnings.list).isEmpty();
  }

  @Test
  void guardReadsTheSessionAndTheUserBeforeItAsksForThePassword() {
    mount(
        "/mesh/",
        request -> {
          if (request.session().get("staff") == null || request.user().subject().equals("eve")) {
            request.fail(403);
          } else {
            basic.handle(request);
          }
        });
    get("/login/carl");
    assertThat(get("/mesh/", OPERATOR).statusCode()).isEqualTo(403);
    get("/staff");

    assertThat(get("/mesh/").statusCode()).isEqualTo(401);
    assertThat(get("/mesh/", OPERATOR).body()).isEqualTo("ada");
    assertThat(get("/me").body()).isEqualTo("carl");
  }

  @Test
  void customerWithAnOperatorsNameIsRefused() {
    mount("/mesh/", basic);
    assertThat(get("/mesh/", OPERATOR).body()).isEqualTo("ada");
    get("/login/ada");

    assertThat(get("/mesh/").statusCode()).isEqualTo(401);
  }

  @Test
  void passwordOfThePageIsNoLoginToTheShop() {
    mount("/mesh/", basic);
    get("/me");
    List<String> session = sessionIds();

    assertThat(get("/mesh/", OPERATOR).body()).isEqualTo("ada");

    assertThat(get("/me").body()).isEqualTo("nobody");
    assertThat(sessionIds()).isEqualTo(session);
  }

  @Test
  void keyInALinkLastsForTheSessionOfThatPageAlone() {
    mount("/mesh/", APIKeyHandler.create(operators).parameter("key"));
    mount("/other/", basic);

    assertThat(get("/mesh/").statusCode()).isEqualTo(401);
    assertThat(get("/mesh/?key=secret").body()).isEqualTo("ada");
    assertThat(get("/mesh/").body()).isEqualTo("ada");
    assertThat(get("/other/").statusCode()).isEqualTo(401);
  }

  @Test
  void authenticationFunctionReadsTheSessionAndThePath() {
    mount(
        "/t/:tenant/",
        SimpleAuthenticationHandler.create()
            .authenticate(
                request ->
                    request.session().get("staff") == null
                        ? Future.failedFuture(new HttpException(403))
                        : Future.succeededFuture(User.fromName(request.pathParam("tenant")))));
    get("/login/carl");
    assertThat(get("/t/north/").statusCode()).isEqualTo(403);

    get("/staff");

    assertThat(get("/t/north/").body()).isEqualTo("north");
    assertThat(get("/me").body()).isEqualTo("carl");
  }

  @Test
  void formLoginIsRefusedAsAGuard() {
    for (AuthenticationHandler login : List.of(form, ChainAuthHandler.any().add(basic).add(form))) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> mount("/mesh/", login))
          .withMessageContainingAll("everybody who is logged in", "AuthorizationHandler");
    }
  }

  @Test
  void guardThatLeavesTheDecisionToAFormLoginAdmitsNobody() {
    mount("/mesh/", request -> form.handle(request.put("area", "operations")));

    assertThat(get("/mesh/").headers().firstValue("Location")).contains("/form");
    get("/login/carl");

    assertThat(get("/mesh/").statusCode()).isEqualTo(403);
    assertThat(get("/mesh/").statusCode()).isEqualTo(403);
    assertThat(warnings.list)
        .singleElement()
        .extracting(ILoggingEvent::getFormattedMessage)
        .asString()
        .contains("/mesh/", "AuthorizationHandler");
  }

  @Test
  void loginThatAnAsynchronousStepFollowsDoesNotAdmitACustomer() {
    mount("/form/", followedByAStep(form));
    mount(
        "/own/",
        followedByAStep(
            SimpleAuthenticationHandler.create()
                .authenticate(
                    request ->
                        vertx
                            .timer(1)
                            .compose(due -> Future.failedFuture(new HttpException(403))))));
    get("/login/carl");

    assertThat(get("/form/").statusCode()).isEqualTo(403);
    assertThat(get("/own/").statusCode()).isEqualTo(403);
  }

  @Test
  void oauth2NeverAdmitsTheSessionsUser() {
    String site = "http://127.0.0.1:" + port;
    OAuth2Auth provider =
        OAuth2Auth.create(
            vertx, new OAuth2Options().setClientId("shop").setClientSecret("secret").setSite(site));
    AuthenticationHandler login =
        OAuth2AuthHandler.create(vertx, provider, site + "/callback")
            .setupCallback(shop.route("/callback"));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> mount("/plain/", login))
        .withMessageContaining("AuthorizationHandler");
    mount("/wrapped/", request -> login.handle(request.put("area", "operations")));
    mount("/bearer/", OAuth2AuthHandler.create(vertx, provider));

    get("/login/ada");

    assertThat(get("/wrapped/").statusCode()).isEqualTo(403);
    assertThat(get("/bearer/").statusCode()).isEqualTo(401);
    assertThat(warnings.list).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ada", "carl"})
  void guardThatChecksTheUserGetsItFromTheApplicationsRoute(String user) {
    shop.route("/mesh/*").handler(form);
    mount(
        "/mesh/",
        request -> {
          if (request.user().subject().equals("ada")) {
            request.next();
          } else {
            request.fail(403);
          }
        });
    get("/login/" + user);

    assertThat(get("/mesh/").statusCode()).isEqualTo(user.equals("ada") ? 200 : 403);
    assertThat(warnings.list).isEmpty();
  }
}
