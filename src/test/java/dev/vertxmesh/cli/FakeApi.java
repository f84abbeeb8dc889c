package dev.vertxmesh.cli;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;

/** A host that answers with the golden files of the HTTP API, and a command that asks it. */
final class FakeApi implements AutoCloseable {
  private static final Path GOLDEN = Path.of("src/test/resources/golden/http");

  /** What was changed: method, path and body. */
  final List<String> requests = Collections.synchronizedList(new ArrayList<>());

  /** The headers {@code Authorization} that came. */
  final List<String> authorizations = Collections.synchronizedList(new ArrayList<>());

  private final Map<String, String> answers = new ConcurrentHashMap<>();
  private final HttpServer server;
  private final String scheme;
  private final StringWriter stdout = new StringWriter();

  /** Who reads the answers of commands. */
  Writer reader = stdout;

  private final StringWriter stderr = new StringWriter();

  FakeApi() throws IOException {
    this(HttpServer.create(), "http");
  }

  /** One that speaks TLS. */
  static FakeApi secure(SSLContext context) throws IOException {
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(new HttpsConfigurator(context));
    return new FakeApi(server, "https");
  }

  private FakeApi(HttpServer server, String scheme) throws IOException {
    this.server = server;
    this.scheme = scheme;
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/api/v1/", this::answer);
    server.start();
    for (String list : List.of("cluster", "hosts", "procs", "meshes")) {
      answer(list, golden(list));
    }
    answer("config", "{\"settings\": []}");
    answer("hosts/alpha", golden("host"));
    answer("meshes/scores", golden("mesh"));
    answer("meshes/scores/events", golden("events"));
    answer("meshes/scores/logs", golden("mesh-logs"));
    answer("logs/workers.1.1", golden("log"));
  }

  static String golden(String name) throws IOException {
    return Files.readString(GOLDEN.resolve(name + ".json"));
  }

  /** Answers a path, queries aside, with that JSON, event stream, or problem. */
  FakeApi answer(String path, String body) {
    answers.put("/api/v1/" + path, body);
    return this;
  }

  /** What it answers to a path. */
  String answered(String path) {
    return answers.get("/api/v1/" + path);
  }

  private void answer(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    authorizations.addAll(exchange.getRequestHeaders().getOrDefault("Authorization", List.of()));
    String request = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    if (exchange.getRequestMethod().equals("POST")) {
      boolean isFile = path.startsWith("/api/v1/jars/");
      Object body = isFile ? exchange.getRequestURI().getQuery() : new JsonObject(request);
      requests.add(path.substring("/api/v1/".length()) + " " + body);
    }
    String answer = answers.containsKey(path) ? answers.get(path) : golden("problem");
    byte[] body = answer.getBytes(StandardCharsets.UTF_8);
    boolean refused = answer.matches("(?s)\\s*\\{\\s*\"error\".*");
    exchange.sendResponseHeaders(refused ? 404 : 200, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  /** Runs a command that asks this host, and returns its exit code. */
  int run(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add(
        all.contains("--") ? all.indexOf("--") : all.size(),
        "--api=" + scheme + "://127.0.0.1:" + server.getAddress().getPort());
    return runAlone(all.toArray(String[]::new));
  }

  /** Runs a command as it is. */
  int runAlone(String... arguments) {
    Console console =
        new Console(new PrintWriter(reader), new PrintWriter(stderr), false, "./launcher/mesh");
    return Main.run(console, new Await(console), arguments);
  }

  String stdout() {
    return stdout.toString();
  }

  String stderr() {
    return stderr.toString();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
