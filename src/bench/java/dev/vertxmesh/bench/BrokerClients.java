package dev.vertxmesh.bench;

import io.vertx.core.Future;
import java.time.Duration;

/** The keys of a {@link Broker} under one kind of supervision, beside one healthy bystander. */
interface BrokerClients {

  /** The timeout of a call of the bystander. */
  Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * Starts the bystander, and a client for each key.
   *
   * @param connectMillis how long each start waits before it connects
   */
  Future<?> start(Broker broker, int connectMillis);

  Future<?> callBystander();

  /** Calls a key, and ignores the outcome. */
  void call(int key);
}
