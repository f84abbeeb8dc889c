package dev.vertxmesh.platform.sql;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells the failed logins to a database that need a person from those of an outage. The drivers
 * report both with the same states, so only their words tell. What is not known here is an outage.
 */
public final class LoginFailures {

  private static final String CHECK_OPTIONS = "Check the URL and the options of the connection";

  private static final List<Mistake> MISTAKES =
      List.of(
          new Mistake(
              "No suitable driver|claims to not accept jdbcUrl|Driver does not support",
              "Add the JDBC driver of the database to the class path, and check the URL"),
          new Mistake("no password was provided", "Set the password of the data source"),
          new Mistake(
              "Public Key Retrieval is not allowed|RSA public key is not available",
              "Check the password. Without TLS, this user's login needs the server's public key:"
                  + " change sslMode, name the file of the key, or on a trusted network add"
                  + " allowPublicKeyRetrieval=true to the URL"),
          new Mistake(
              "^java.io.FileNotFoundException|File not found for option|Unable to read public key",
              "Check the files of the certificates and keys"),
          new Mistake("Self signed certificate", "Check the trusted certificates"),
          new Mistake("Missing SSL options", "Add setSslOptions(..) with the trusted certificates"),
          new Mistake(
              "does not (handle|support) SSL|SSL Connection required, but not|ssl not enabled in",
              "Enable TLS on the server, or change the SSL mode"),
          new Mistake(
              // The driver of PostgreSQL, that of MySQL, and that of MariaDB.
              "PSQLException: Invalid \\w+ value|Unable to parse URL|Channel binding is required"
                  + "|WrongArgumentException|SSLParamsException|ZoneRulesException"
                  + "|error parsing url|Incorrect port value",
              CHECK_OPTIONS),
          new Mistake("^java.lang.ClassNotFoundException", "Add that class to the class path"));

  private record Mistake(String symptom, String advice) {}

  private LoginFailures() {}

  /** Returns the cause with its remedy, or nothing for an outage. */
  public static Optional<String> explain(Throwable failure) {
    return switch (SqlError.problem(failure)) {
      case LOGIN -> advise(failure, "Check the user, password, database and SSL mode");
      case STARTUP_PARAMETER ->
          advise(
              failure,
              "Add it to ignore_startup_parameters in pgbouncer.ini, or remove it from the"
                  + " properties of the connection");
      case SETTING -> advise(failure, CHECK_OPTIONS);
      // The drivers reject contradictory options only when they connect.
      default ->
          failure instanceof IllegalArgumentException
              ? advise(failure, CHECK_OPTIONS)
              : knownMistake(failure);
    };
  }

  private static Optional<String> knownMistake(Throwable failure) {
    return MISTAKES.stream()
        .flatMap(
            mistake ->
                Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                    .filter(cause -> Pattern.compile(mistake.symptom()).matcher("" + cause).find())
                    .flatMap(cause -> advise(cause, mistake.advice()).stream()))
        .findFirst();
  }

  /** A driver quotes the URL that it rejects, or a part of it, which may have the password. */
  private static Optional<String> advise(Throwable failure, String advice) {
    String message =
        String.valueOf(failure.getMessage())
            .replaceAll(
                "(?s)(jdbc:\\w+:|connection string near |host:port pair |port value ).*", "$1***")
            .replaceFirst("\\.$", "");
    return Optional.of(message + ". " + advice);
  }
}
