package shop;

import io.vertx.core.Future;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authentication.AuthenticationProvider;
import io.vertx.ext.auth.authentication.Credentials;
import io.vertx.ext.auth.authentication.UsernamePasswordCredentials;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;

/** Admits whoever knows the password in the variable ADMIN_PASSWORD, and nobody without it. */
final class Operators implements AuthenticationProvider {

  private final byte[] password = bytes(System.getenv().getOrDefault("ADMIN_PASSWORD", ""));

  @Override
  public Future<User> authenticate(Credentials credentials) {
    return credentials instanceof UsernamePasswordCredentials given
            && password.length > 0
            && given.getPassword() != null
            && MessageDigest.isEqual(password, bytes(given.getPassword()))
        ? Future.succeededFuture(User.fromName(given.getUsername()))
        : Future.failedFuture("the password is wrong, or ADMIN_PASSWORD is not set");
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
