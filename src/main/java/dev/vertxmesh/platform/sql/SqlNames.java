package dev.vertxmesh.platform.sql;

import java.util.Objects;
import java.util.Optional;

/** How a database quotes the names of schemas and accounts. */
public enum SqlNames {
  POSTGRESQL,
  MYSQL;

  /** Returns the argument of a method {@code schema}, or throws if it is no name. */
  public static Optional<String> schema(String name) {
    if (Objects.requireNonNull(name, "name").isEmpty() || name.indexOf('\0') >= 0) {
      throw new IllegalArgumentException(
          "the name of a schema must not be empty, and must have no NUL character");
    }
    return Optional.of(name);
  }

  /** An account in a {@code GRANT}. MySQL quotes its user and its host separately. */
  public String grantee(String account) {
    int at = this == MYSQL ? account.lastIndexOf('@') : -1;
    return at < 0
        ? identifier(account)
        : identifier(account.substring(0, at)) + "@" + identifier(account.substring(at + 1));
  }

  public String identifier(String name) {
    String quote = this == POSTGRESQL ? "\"" : "`";
    return quote + name.replace(quote, quote + quote) + quote;
  }
}
