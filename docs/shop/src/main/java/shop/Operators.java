package shop;

import io.vertx.core.Future;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authentication.AuthenticationProvider;
import io.vertx.ext.auth.authentication.Credentials;
import io.vertx.ext.auth.authentication.UsernamePasswordCredentials;
import io.vertx.ext.auth.authorization.Authorization;
import io.vertx.ext.auth.authorization.RoleBasedAuthorization;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;

/** Whoever knows the password in the variable ADMIN_PASSWORD is an operator. */
final class Operators implements AuthenticationProvider {

  static final Authorization ROLE = RoleBasedAuthorization.create("operator");

  private final byte[] password = bytes(System.getenv().getOrDefault("ADMIN_PASSWORD", ""));

  @Override
  public Future<User> authenticate(Credentials credentials) {
    return credentials instanceof UsernamePasswordCredentials given
            && password.length > 0
            && given.getPassword() != null
            && MessageDigest.isEqual(password, bytes(given.getPassword()))
        ? Future.succeededFuture(operator(given.getUsername()))
        : Future.failedFuture("the password is wrong, or ADMIN_PASSWORD is not set");
  }

  private static User operator(String name) {
    User user = User.fromName(name);
    user.authorizations().put("shop", ROLE);
    return user;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
