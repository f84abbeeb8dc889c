package dev.vertxmesh.logging;

import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPLogger;
import org.slf4j.helpers.NOPLoggerFactory;

/** Loggers that write warnings and errors to stderr in a JVM without an SLF4J provider. */
public final class StderrLogging {

  private StderrLogging() {}

  public static boolean hasProvider() {
    return !(LoggerFactory.getILoggerFactory() instanceof NOPLoggerFactory);
  }

  public static Logger logger(Class<?> type) {
    Logger logger = LoggerFactory.getLogger(type);
    return logger instanceof NOPLogger ? new StderrLogger(type.getName()) : logger;
  }

  /**
   * Initializes SLF4J without its warning about a missing provider. Call it before the first logger
   * is created.
   */
  public static void findProvider() {
    PrintStream stderr = System.err;
    System.setErr(new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
    try {
      hasProvider();
    } finally {
      System.setErr(stderr);
    }
  }

  private static final class StderrLogger extends LegacyAbstractLogger {
    private static final long serialVersionUID = 1L;

    StderrLogger(String name) {
      this.name = name;
    }

    @Override
    public boolean isTraceEnabled() {
      return false;
    }

    @Override
    public boolean isDebugEnabled() {
      return false;
    }

    @Override
    public boolean isInfoEnabled() {
      return false;
    }

    @Override
    public boolean isWarnEnabled() {
      return true;
    }

    @Override
    public boolean isErrorEnabled() {
      return true;
    }

    @Override
    protected String getFullyQualifiedCallerName() {
      return name;
    }

    @Override
    protected void handleNormalizedLoggingCall(
        Level level, Marker marker, String pattern, Object[] arguments, Throwable failure) {
      StringWriter text = new StringWriter();
      PrintWriter line = new PrintWriter(text);
      line.printf(
          "%s %s %s - %s%n",
          Instant.now(), level, name, MessageFormatter.basicArrayFormat(pattern, arguments));
      if (failure != null) {
        failure.printStackTrace(line);
      }
      System.err.print(text);
    }
  }
}
