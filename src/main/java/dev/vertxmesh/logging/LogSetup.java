package dev.vertxmesh.logging;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.spi.AppenderAttachable;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.MeshSettings.LogFormat;
import dev.vertxmesh.settings.Settings;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the log settings to this JVM. Anything that they do not set keeps its configuration. */
public final class LogSetup {

  private static final Logger LOG = StderrLogging.logger(LogSetup.class);
  private static final String LOGBACK = "ch.qos.logback.classic.LoggerContext";

  private LogSetup() {}

  public static void apply(Settings settings) {
    boolean format = settings.explicit().containsKey(MeshSettings.LOG_FORMAT.name());
    boolean level = settings.explicit().containsKey(MeshSettings.LOG_LEVEL.name());
    String bound = LoggerFactory.getILoggerFactory().getClass().getName();
    if (!format && !level) {
      return;
    }
    if (!bound.equals(LOGBACK)) {
      LOG.warn("mesh.log.* has no effect: it needs Logback, and this JVM logs through {}", bound);
      return;
    }
    if (format) {
      LineEncoder.writeJson(settings.get(MeshSettings.LOG_FORMAT) == LogFormat.JSON);
    }
    if (level) {
      Logback.setLevel(settings.get(MeshSettings.LOG_LEVEL).name());
    }
  }

  /**
   * Applies the log settings to a proc, and ensures that it logs to the console, which {@code mesh
   * logs} reads. An application's own configuration may write only to files.
   */
  public static void applyToProc(Settings settings) {
    apply(settings);
    if (LoggerFactory.getILoggerFactory().getClass().getName().equals(LOGBACK)) {
      Logback.prepareProc((LoggerContext) LoggerFactory.getILoggerFactory());
    }
  }

  /** The code that needs Logback. Load this class only if SLF4J is bound to Logback. */
  static final class Logback {

    static void prepareProc(LoggerContext context) {
      ActorMdc.install(context);
      boolean logsToConsole =
          context.getLoggerList().stream()
              .flatMap(Logback::appenders)
              .anyMatch(ConsoleAppender.class::isInstance);
      if (!logsToConsole) {
        LineEncoder encoder = new LineEncoder();
        ConsoleAppender<ILoggingEvent> output = new ConsoleAppender<>();
        encoder.setContext(context);
        encoder.start();
        output.setContext(context);
        output.setEncoder(encoder);
        output.start();
        context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(output);
      }
    }

    /** Returns the attached appenders, including nested ones. */
    static Stream<Appender<ILoggingEvent>> appenders(AppenderAttachable<ILoggingEvent> attached) {
      Iterable<Appender<ILoggingEvent>> found = attached::iteratorForAppenders;
      return StreamSupport.stream(found.spliterator(), false)
          .flatMap(
              one ->
                  one instanceof AsyncAppender async
                      ? Stream.concat(Stream.of(one), appenders(async))
                      : Stream.of(one));
    }

    static void setLevel(String level) {
      LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
      context.getLogger("dev.vertxmesh").setLevel(Level.valueOf(level));
    }
  }
}
