package dev.vertxmesh.arbiter;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.sqlclient.SqlConnectOptions;
import java.util.Objects;

/** Finds the mistakes in SSL options that the SQL clients of Vert.x report like an outage. */
final class TlsCheck {

  /** The length and the code of the message that asks PostgreSQL for TLS. */
  private static final long SSL_REQUEST = 8L << 32 | 80_877_103;

  private final Vertx vertx;
  private final SqlConnectOptions options;
  private final ClientSSLOptions ssl;

  TlsCheck(Vertx vertx, SqlConnectOptions options) {
    this.vertx = vertx;
    this.options = options;
    ssl = Objects.requireNonNullElseGet(options.getSslOptions(), ClientSSLOptions::new).copy();
  }

  /** Fails if the SSL mode needs certificates or keys that are missing or unreadable. */
  Future<Void> beforeLogin() {
    String mode = options.toJson().getString("sslMode", "");
    if (mode.startsWith("VERIFY") && options.getSslOptions() == null) {
      return Future.failedFuture(
          new ArbiterConfigurationException(
              "the SSL mode %s needs SSL options, which a URI does not set. Add setSslOptions(..)"
                      .formatted(mode)
                  + " with the trusted certificates; to verify the host name, also with"
                  + " setHostnameVerificationAlgorithm(\"HTTPS\")"));
    }
    return mode.startsWith("VERIFY") || mode.startsWith("REQUIRE")
        ? vertx.executeBlocking(this::loadFiles).recover(TlsCheck::unreadable)
        : Future.succeededFuture();
  }

  private Void loadFiles() throws Exception {
    if (ssl.getTrustOptions() != null) {
      ssl.getTrustOptions().getTrustManagerFactory(vertx);
    }
    if (ssl.getKeyCertOptions() != null) {
      ssl.getKeyCertOptions().getKeyManagerFactory(vertx);
    }
    return null;
  }

  private static Future<Void> unreadable(Throwable failure) {
    return Future.failedFuture(
        new ArbiterConfigurationException(
            failure.getMessage() + ". Check the files of the certificates and keys"));
  }

  /**
   * Fails with the cause of a failed login. The client of PostgreSQL drops that of a handshake,
   * which is therefore repeated.
   */
  <T> Future<T> afterFailure(Throwable failure) {
    if (!String.valueOf(failure.getMessage()).contains("SSL handshake failed")) {
      return Future.failedFuture(failure);
    }
    return vertx
        .createNetClient()
        .connect(options.getSocketAddress())
        .compose(this::shakeHands)
        .transform(again -> Future.failedFuture(again.failed() ? again.cause() : failure));
  }

  private Future<Void> shakeHands(NetSocket socket) {
    Promise<Buffer> consent = Promise.promise();
    socket
        .handler(consent::tryComplete)
        .exceptionHandler(consent::tryFail)
        .closeHandler(closed -> consent.tryFail("the server has closed the connection"))
        .write(Buffer.buffer().appendLong(SSL_REQUEST));
    ssl.setHostnameVerificationAlgorithm(
        Objects.requireNonNullElse(ssl.getHostnameVerificationAlgorithm(), ""));
    return consent.future().compose(given -> socket.upgradeToSsl(ssl));
  }
}
