package dev.vertxmesh.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggerContextListener;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import dev.vertxmesh.protocol.ActorAddress;
import io.vertx.core.Vertx;
import java.util.Optional;
import org.slf4j.MDC;
import org.slf4j.Marker;

/**
 * Adds an actor's mesh and rank to the MDC, for {@code %X{mesh}} and {@code %X{rank}} in a pattern.
 */
final class ActorMdc extends TurboFilter implements LoggerContextListener {

  private static final String MESH = "mesh";
  private static final String RANK = "rank";

  /** Installs the filter so that it survives reloads of the configuration. */
  static void install(LoggerContext logback) {
    ActorMdc mdc = new ActorMdc();
    logback.addTurboFilter(mdc);
    logback.addListener(mdc);
  }

  @Override
  public FilterReply decide(
      Marker marker, Logger logger, Level level, String format, Object[] values, Throwable thrown) {
    if (level.isGreaterOrEqual(logger.getEffectiveLevel())) {
      Optional<String> inbox = ActorAddress.of(Vertx.currentContext());
      if (inbox.isPresent()) {
        ActorAddress actor = ActorAddress.parse(inbox.get());
        MDC.put(MESH, actor.mesh());
        MDC.put(RANK, Integer.toString(actor.rank()));
      } else {
        MDC.remove(MESH);
        MDC.remove(RANK);
      }
    }
    return FilterReply.NEUTRAL;
  }

  @Override
  public boolean isResetResistant() {
    return true;
  }

  @Override
  public void onReset(LoggerContext logback) {
    logback.addTurboFilter(this);
  }

  @Override
  public void onStart(LoggerContext logback) {}

  @Override
  public void onStop(LoggerContext logback) {}

  @Override
  public void onLevelChange(Logger logger, Level level) {}
}
