package com.example.starter;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;

/** A client of {@link Web}, which opens a connection for each request. */
record Visitor(int port) {

  static Visitor of(Vertx vertx) {
    return new Visitor(vertx.sharedData().<String, Integer>getLocalMap("web").get("port"));
  }

  /** Checks that an exception fails only its request, and that a broken instance is replaced. */
  void checkSupervision() throws IOException, InterruptedException {
    int starts = starts();
    assertEquals(500, open("/throw").getResponseCode());
    assertEquals("Hello from Vert.x!", get("/"));
    assertEquals(starts, starts());

    get("/break");
    while (starts() == starts) {
      Thread.sleep(20);
    }
    assertEquals("Hello from Vert.x!", get("/"));
  }

  private int starts() throws IOException {
    return Integer.parseInt(get("/starts"));
  }

  private String get(String path) throws IOException {
    try (InputStream body = open(path).getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private HttpURLConnection open(String path) throws IOException {
    HttpURLConnection connection =
        (HttpURLConnection)
            URI.create("http://127.0.0.1:" + port + path).toURL().openConnection(Proxy.NO_PROXY);
    connection.setRequestProperty("Connection", "close");
    connection.setReadTimeout(60_000);
    return connection;
  }
}
