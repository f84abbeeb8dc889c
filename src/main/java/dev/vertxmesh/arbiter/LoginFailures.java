package dev.vertxmesh.arbiter;

import java.io.FileNotFoundException;
import java.util.Objects;
import java.util.stream.Stream;

/** Tells the failed logins to a database that need a person from those of an outage. */
final class LoginFailures {

  private LoginFailures() {}

  /** Returns an {@link ArbiterConfigurationException} with the remedy, or else the failure. */
  static Throwable explain(Throwable failure) {
    String advice;
    if (SqlError.problem(failure) == SqlError.Problem.LOGIN) {
      advice =
          "Check the user, password, database and SSL mode. If the password rotates, give"
              + " SqlArbiter a supplier of options";
    } else if (SqlError.problem(failure) == SqlError.Problem.STARTUP_PARAMETER) {
      advice =
          "Add it to ignore_startup_parameters in pgbouncer.ini, or remove it from the properties"
              + " of the connection";
    } else if (Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .anyMatch(FileNotFoundException.class::isInstance)) {
      advice = "Check the files of the certificates and keys";
    } else if (String.valueOf(failure.getMessage())
        .matches("(?s).*does not (handle|support) SSL.*")) {
      advice = "Enable TLS on the server, or change the SSL mode";
    } else if (failure instanceof IllegalArgumentException) {
      // The drivers reject contradictory options only when they connect.
      advice = "Check the connect options";
    } else {
      return failure;
    }
    return new ArbiterConfigurationException(failure.getMessage() + ". " + advice);
  }
}
