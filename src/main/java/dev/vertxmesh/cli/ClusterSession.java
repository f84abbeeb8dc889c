package dev.vertxmesh.cli;

import static dev.vertxmesh.cli.ClusterAddress.TOKEN_VARIABLE;
import static dev.vertxmesh.protocol.Json.readLenient;

import dev.vertxmesh.http.ApiSocket;
import dev.vertxmesh.protocol.HostMessages.HostState.Memory;
import dev.vertxmesh.protocol.RequestOutcome;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * A minimal client for the HTTP API of one host. It uses HTTP/1.0, with one connection per request.
 * The clients of Vert.x and of the JDK would take longer to start than the rest of a command takes
 * to run.
 */
final class ClusterSession {
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  /** How long to wait for a local host before trying another one on this machine. */
  private static final Duration LOCAL_PROBE_TIMEOUT = Duration.ofSeconds(2);

  /** Extra time for the response, which may be sent only at the request's deadline. */
  private static final Duration MARGIN = Duration.ofSeconds(30);

  private static final int MAX_TOKEN_BYTES = 64 * 1024;
  private static final String CLOSED = "the connection was closed";
  private static final String EXPECT_CONTINUE = "Expect: 100-continue\r\n";

  private final Await await;
  private final String address;
  private final String headers;
  private final Callable<Connection> connector;

  private record Connection(Closeable socket, InputStream in, OutputStream out) {}

  /**
   * The server of a URL. Host names may contain underscores, which {@link java.net.URI} cannot
   * parse.
   */
  record Server(boolean tls, String host, int port) {

    static final Pattern URL =
        Pattern.compile("(?i)http(s?)://(\\[[^\\s/\\]]+]|[^\\s/?#@:\\[\\]]+)(?::([0-9]{1,5}))?/?");

    static Server parse(String url) {
      Matcher parts = URL.matcher(url);
      if (!parts.matches()) {
        // The URL may contain a password or the token.
        String shown =
            url.matches("(?s).*[@?#].*") || !url.contains(":") ? "--api" : "'" + url + "'";
        throw CliException.usage(shown + " is not an API URL, such as http://127.0.0.1:7080.");
      }
      boolean tls = !parts.group(1).isEmpty();
      int port = parts.group(3) == null ? tls ? 443 : 80 : Integer.parseInt(parts.group(3));
      return new Server(tls, parts.group(2), port);
    }
  }

  private ClusterSession(
      Await await, String address, String headers, Callable<Connection> connector) {
    this.await = await;
    this.address = address;
    this.headers = headers;
    this.connector = connector;
  }

  /**
   * Connects to a local host of this user. The cluster may be omitted if only one has hosts here.
   */
  static ClusterSession local(Await await, Optional<String> cluster) {
    List<Path> sockets = ApiSocket.find(cluster);
    if (sockets.isEmpty()) {
      throw new CliException(
          ExitCode.UNAVAILABLE,
          "No host "
              + cluster.map(name -> "of cluster '" + name + "' ").orElse("")
              + "answers on this machine: looked in "
              + ApiSocket.directory()
              + ", and where other processes of this user listen. `mesh up` starts one. To reach"
              + " a host of another user, container or machine, add its URL: --api"
              + " http://127.0.0.1:7080.");
    }
    List<Path> clusters =
        sockets.stream().map(socket -> socket.getParent().getFileName()).distinct().toList();
    if (clusters.size() > 1) {
      throw CliException.usage(
          "several clusters have hosts here: name one by --cluster: " + clusters);
    }
    List<ClusterSession> hosts = sockets.stream().map(socket -> at(await, socket)).toList();
    return hosts.stream()
        .filter(host -> hosts.size() == 1 || host.isResponsive())
        .findFirst()
        .orElse(hosts.get(0));
  }

  private static ClusterSession at(Await await, Path path) {
    UnixDomainSocketAddress socket = UnixDomainSocketAddress.of(path);
    return new ClusterSession(
        await,
        socket.toString(),
        "Host: localhost\r\n",
        () -> {
          SocketChannel channel = SocketChannel.open(socket);
          return new Connection(
              channel, Channels.newInputStream(channel), Channels.newOutputStream(channel));
        });
  }

  /** The memory of each host that runs procs, by name; empty for one that does not report it. */
  Map<String, Optional<Memory>> memory() {
    Map<String, Optional<Memory>> hosts = new TreeMap<>();
    for (JsonObject host : list("hosts")) {
      if (host.getInteger("max-procs") > 0) {
        hosts.put(
            host.getString("host"),
            Optional.ofNullable(host.getJsonObject("memory"))
                .map(json -> readLenient(Memory.class, Json.encode(json, false))));
      }
    }
    return hosts;
  }

  /** Whether the host answers a request in time. A frozen host still accepts connections. */
  private boolean isResponsive() {
    return send("GET", "config", "")
        .handle((settings, failure) -> failure == null)
        .completeOnTimeout(false, LOCAL_PROBE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  /**
   * Connects to the host at a URL. The token comes from the token file, or else from the
   * environment.
   */
  static ClusterSession at(Await await, ClusterAddress address) {
    String url = address.api().orElseThrow();
    Server server = Server.parse(url);
    String token =
        address.tokenFile().isPresent()
            ? token(Path.of(address.tokenFile().get()))
            : token(TOKEN_VARIABLE, Console.variable(TOKEN_VARIABLE).orElse(""));
    String authorization = token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n";
    return new ClusterSession(
        await,
        url,
        "Host: " + url.replaceAll("^[^/]+//|/$", "") + "\r\n" + authorization,
        () -> {
          Socket socket;
          if (server.tls()) {
            socket = secureSocket(server.host(), server.port(), address.certificate());
          } else {
            InetAddress peer = InetAddress.getByName(server.host());
            socket = new Socket(token.isEmpty() ? peer : requireLocal(peer), server.port());
          }
          return new Connection(socket, socket.getInputStream(), socket.getOutputStream());
        });
  }

  /** Rejects a remote peer, because without TLS the token could be read on the network. */
  static InetAddress requireLocal(InetAddress peer) {
    if (!peer.isLoopbackAddress() && !peer.isAnyLocalAddress()) {
      throw CliException.usage(
          "the token is not sent to %s without TLS: use https://. `mesh keys --api` sets that up on the host."
              .formatted(peer.getHostAddress()));
    }
    return peer;
  }

  private static String token(Path file) {
    // The name of a file that does not exist may be the token itself.
    String source =
        Files.exists(file) ? "--token-file " + file : "--token-file (or 'token-file' of mesh.yaml)";
    String token;
    try {
      token = token(source, UserText.read(file, MAX_TOKEN_BYTES));
    } catch (IllegalArgumentException unusable) {
      throw CliException.usage(
          source
              + ": "
              + (Files.exists(file) ? unusable.getMessage() : "there is no such file")
              + ".");
    }
    if (token.isEmpty()) {
      throw CliException.usage(source + " is empty: it must contain the token.");
    }
    return token;
  }

  /**
   * Requires the token to be a single line, because further lines would be sent as separate
   * headers.
   */
  private static String token(String source, String text) {
    String token = text.strip();
    long lines = token.lines().count();
    if (lines > 1) {
      throw CliException.usage(
          source + " has " + lines + " lines: it must contain only the token. Nothing was sent.");
    }
    return token;
  }

  static boolean isPem(String certificate) {
    return certificate.contains("-----BEGIN ");
  }

  private static Certificate certificate(String given) {
    try (InputStream in =
        isPem(given)
            ? new ByteArrayInputStream(given.strip().getBytes(StandardCharsets.UTF_8))
            : Files.newInputStream(Path.of(given))) {
      return CertificateFactory.getInstance("X.509").generateCertificate(in);
    } catch (IOException | CertificateException unreadable) {
      throw CliException.usage(
          "--certificate: %s has no certificate. It takes the api.pem of `mesh keys --api`."
              .formatted(isPem(given) ? "the given text" : given));
    }
  }

  private static Socket secureSocket(String host, int port, Optional<String> certificate)
      throws IOException, GeneralSecurityException {
    SSLContext context =
        certificate.isPresent()
            ? KeyFile.context(null, certificate(certificate.get()))
            : SSLContext.getDefault();
    SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(host, port);
    if (certificate.isEmpty()) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      socket.setSSLParameters(parameters);
    }
    return socket;
  }

  static String path(String... names) {
    return Stream.of(names)
        .map(name -> URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20"))
        .collect(Collectors.joining("/"));
  }

  /**
   * Sends a GET request.
   *
   * @param operation a description of the operation, such as "listing hosts"
   */
  JsonObject get(String operation, String path) {
    return await.get(operation, READ_TIMEOUT, send("GET", path, ""));
  }

  /** Reads optional data, without progress messages. */
  JsonObject getQuietly(String path) {
    return await.quietly("reading " + path, READ_TIMEOUT, send("GET", path, ""));
  }

  /** The rows of {@code hosts}, {@code procs} or {@code meshes}. */
  List<JsonObject> list(String name) {
    return Json.rows(get("listing " + name, name), name);
  }

  JsonObject post(String operation, Duration deadline, String path, JsonObject body) {
    try {
      return await.get(operation, deadline.plus(MARGIN), post(path, body));
    } catch (CliException failed) {
      throw failed.exitCode() == ExitCode.INTERRUPTED
          ? new CliException(
              failed.exitCode(), failed.getMessage() + " The host continues the operation.")
          : failed;
    }
  }

  CompletableFuture<JsonObject> post(String path, JsonObject body) {
    return send("POST", path, Json.encode(body, false));
  }

  /** Uploads a file. The host can refuse it before the body is sent. */
  CompletableFuture<JsonObject> upload(String path, Path file) {
    String request =
        "POST /api/v1/" + path + " HTTP/1.1\r\nConnection: close\r\n" + EXPECT_CONTINUE;
    return start(() -> object(open(request, Files.size(file), out -> Files.copy(file, out))));
  }

  private CompletableFuture<JsonObject> send(String method, String path, String body) {
    return start(() -> object(open(method, path, body)));
  }

  /**
   * Calls the handler with the data of each event of a stream.
   *
   * @return completed at the end of the stream; this method returns once it has begun
   */
  CompletableFuture<Void> follow(String operation, String path, Consumer<String> handler) {
    InputStream stream = await.get(operation, READ_TIMEOUT, start(() -> open("GET", path, "")));
    return start(
        () -> {
          try (stream) {
            read(
                new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8)), handler);
            return null;
          }
        });
  }

  /** Reads a {@code text/event-stream} until its end event. */
  private void read(BufferedReader lines, Consumer<String> handler) throws IOException {
    String type = "";
    StringBuilder data = new StringBuilder();
    while (!type.equals("end")) {
      String line = lines.readLine();
      if (line == null) {
        throw new IOException(CLOSED);
      } else if (line.startsWith("event: ")) {
        type = line.substring("event: ".length());
      } else if (line.startsWith("data: ")) {
        data.append(data.isEmpty() ? "" : "\n").append(line.substring("data: ".length()));
      } else if (line.isEmpty() && type.equals("problem")) {
        throw problem(Json.object(data.toString()));
      } else if (line.isEmpty() && !type.isEmpty()) {
        handler.accept(data.toString());
        type = "";
        data.setLength(0);
      }
    }
  }

  private <T> CompletableFuture<T> start(Callable<T> exchange) {
    return Await.start(
        () -> {
          try {
            return exchange.call();
          } catch (CliException refused) {
            throw refused;
          } catch (Exception broken) {
            String message = "cannot ask the host at " + address + ": " + explain(broken);
            throw new CliException(ExitCode.UNAVAILABLE, message, broken);
          }
        });
  }

  private String explain(Exception broken) {
    if (broken instanceof SSLHandshakeException
        && broken.getCause() instanceof CertificateException) {
      return "its certificate is not trusted. Give the host's api.pem as --certificate, as MESH_API_CERTIFICATE or in mesh.yaml.";
    }
    if (broken instanceof UnknownHostException) {
      return "its host name cannot be resolved.";
    }
    boolean unanswered = address.startsWith("http:") && CLOSED.equals(broken.getMessage());
    return broken.getMessage()
        + (broken instanceof SSLException ? "; if it has no TLS, use http://" : "")
        + (unanswered ? "; if it has TLS, use https://" : "");
  }

  private InputStream open(String method, String path, String body) throws Exception {
    byte[] content = body.getBytes(StandardCharsets.UTF_8);
    return open(
        method + " /api/v1/" + path + " HTTP/1.0\r\n", content.length, out -> out.write(content));
  }

  private interface Body {
    void writeTo(OutputStream out) throws IOException;
  }

  /** Sends a request and reads the response headers; closing the body closes the connection. */
  private InputStream open(String request, long length, Body body) throws Exception {
    Connection connection = connector.call();
    InputStream answer =
        new BufferedInputStream(connection.in()) {
          @Override
          public void close() throws IOException {
            connection.socket().close();
          }
        };
    try {
      String type = "Content-Type: application/json\r\nContent-Length: " + length + "\r\n\r\n";
      connection.out().write((request + headers + type).getBytes(StandardCharsets.UTF_8));
      Head head = request.endsWith(EXPECT_CONTINUE) ? Head.read(answer) : Head.CONTINUE;
      if (head.status().contains(" 100 ")) {
        body.writeTo(connection.out());
        connection.out().flush();
        head = Head.read(answer);
      }
      if (!head.status().matches("HTTP/1\\.\\d 2.*")) {
        // A host that has refused a file may still wait for it, and so not end the connection.
        throw problem(object(new ByteArrayInputStream(answer.readNBytes(head.length()))));
      }
      return answer;
    } catch (IOException | RuntimeException failed) {
      answer.close();
      throw failed;
    }
  }

  /** The status and the content length of a response. The length may be unknown. */
  private record Head(String status, int length) {

    private static final Head CONTINUE = new Head("HTTP/1.1 100 Continue", 0);
    private static final String LENGTH = "content-length:";

    static Head read(InputStream answer) throws IOException {
      String status = line(answer);
      int length = Integer.MAX_VALUE;
      for (String header = line(answer); !header.isEmpty(); header = line(answer)) {
        if (header.toLowerCase(Locale.ROOT).startsWith(LENGTH)) {
          length = Integer.parseInt(header.substring(LENGTH.length()).strip());
        }
      }
      return new Head(status, length);
    }
  }

  private static String line(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new IOException(CLOSED);
      }
      line.append((char) next);
    }
    return line.toString().stripTrailing();
  }

  /** Reads an answer, and closes it. */
  private static JsonObject object(InputStream answer) throws IOException {
    String text = "";
    try (answer) {
      text = new String(answer.readAllBytes(), StandardCharsets.UTF_8);
      return Json.object(text);
    } catch (DecodeException malformed) {
      throw new IOException("this is not a JSON object: " + text, malformed);
    }
  }

  private static CliException problem(JsonObject body) {
    JsonObject error = body.getJsonObject("error", new JsonObject());
    ExitCode code =
        switch (error.getString("code", "")) {
          case "bad_request", "unauthorized", "forbidden", "method_not_allowed" -> ExitCode.USAGE;
          case "not_found" -> ExitCode.NOT_FOUND;
          case "conflict" -> ExitCode.CONFLICT;
          case "service_unavailable", "gateway_timeout" -> ExitCode.UNAVAILABLE;
          default -> ExitCode.FAILED;
        };
    String message = error.getString("message", body.toString());
    return new CliException(code, message).with(RequestOutcome.named(error.getString("outcome")));
  }
}
