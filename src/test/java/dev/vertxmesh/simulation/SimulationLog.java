package dev.vertxmesh.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** Writes the log of the shipped classes to the trace of a run, or turns it off. */
final class SimulationLog extends AppenderBase<ILoggingEvent> implements AutoCloseable {

  private static final Logger ROOT = (Logger) LoggerFactory.getLogger("dev.vertxmesh");

  private final Level before = ROOT.getLevel();
  private final History history;

  SimulationLog(History history) {
    this.history = history;
  }

  /** Runs {@code work} with the log turned off. */
  static <T> T muted(Supplier<T> work) {
    Level level = ROOT.getLevel();
    ROOT.setLevel(Level.OFF);
    try {
      return work.get();
    } finally {
      ROOT.setLevel(level);
    }
  }

  void open() {
    ROOT.setLevel(history.isTraced() ? Level.DEBUG : Level.OFF);
    ROOT.setAdditive(false);
    ROOT.addAppender(this);
    start();
  }

  @Override
  protected void append(ILoggingEvent event) {
    String thrown =
        event.getThrowableProxy() == null
            ? ""
            : "\n" + ThrowableProxyUtil.asString(event.getThrowableProxy()).stripTrailing();
    history.trace(event.getLevel() + " " + event.getFormattedMessage() + thrown);
  }

  @Override
  public void close() {
    ROOT.detachAppender(this);
    ROOT.setAdditive(true);
    ROOT.setLevel(before);
  }
}
