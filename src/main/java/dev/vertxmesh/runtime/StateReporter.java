package dev.vertxmesh.runtime;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.EventBusClient.EncodedMessage;
import dev.vertxmesh.protocol.Transport;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the states of ranks to those who asked for them, one report at a time; changes in the
 * meantime are in the next one. Belongs to one context.
 */
public final class StateReporter {

  private static final Logger LOG = LoggerFactory.getLogger(StateReporter.class);
  private static final int LOOKED_AFTER = 2;

  private final Transport client;
  private final Duration timeout;
  private final int mostMisses;
  private final BiFunction<String, Ranks, StateReport> states;
  private final Map<String, Map<String, Stream>> streams = new HashMap<>();
  private final List<Promise<Void>> awaitingQuiet = new ArrayList<>();
  private int underWay;

  /** One receiver of one mesh, and the changes that it has not received. */
  private static final class Stream {
    private final String mesh;
    private final String receiver;
    private Ranks untold = Ranks.none();
    private boolean busy;
    private int misses;

    private Stream(String mesh, String receiver) {
      this.mesh = mesh;
      this.receiver = receiver;
    }
  }

  /** A receiver that leaves {@code mostMisses} in a row unanswered is next told of a change. */
  public StateReporter(
      Transport client,
      Duration timeout,
      int mostMisses,
      BiFunction<String, Ranks, StateReport> states) {
    this.client = client;
    this.timeout = timeout;
    this.mostMisses = mostMisses;
    this.states = states;
  }

  /**
   * Sends the reports of {@code mesh} to {@code receiver}, each once. Each call also checks two
   * other receivers, so that those that are gone are removed.
   */
  public void open(String mesh, String receiver) {
    Map<String, Stream> present = streams.computeIfAbsent(mesh, first -> new LinkedHashMap<>());
    if (!present.containsKey(receiver)) {
      List<Stream> longestUnseen = present.values().stream().limit(LOOKED_AFTER).toList();
      present.put(receiver, new Stream(mesh, receiver));
      longestUnseen.forEach(this::lookAfter);
    }
  }

  /** Sends an empty report; the other receivers are next. */
  private void lookAfter(Stream stream) {
    Map<String, Stream> present = streams.get(stream.mesh);
    present.remove(stream.receiver);
    present.put(stream.receiver, stream);
    if (!stream.busy) {
      send(stream, Ranks.none(), news(stream.mesh, Ranks.none()));
    }
  }

  public void close(String mesh) {
    streams.remove(mesh);
  }

  public List<String> receivers(String mesh) {
    return List.copyOf(streams.getOrDefault(mesh, Map.of()).keySet());
  }

  /** These ranks have changed: sends reports, without waiting for answers. */
  public void changed(String mesh, Ranks ranks) {
    Map<Ranks, EncodedMessage> encoded = new HashMap<>();
    for (Stream stream : List.copyOf(streams.getOrDefault(mesh, Map.of()).values())) {
      stream.untold = stream.untold.union(ranks);
      send(stream, encoded);
    }
  }

  /** Completes when every receiver has received everything, or does not answer. */
  public Future<Void> quiet() {
    Promise<Void> quiet = Promise.promise();
    awaitingQuiet.add(quiet);
    answerIfQuiet();
    return quiet.future();
  }

  private void send(Stream stream, Map<Ranks, EncodedMessage> encoded) {
    if (stream.busy || stream.untold.isEmpty() || !isOpen(stream)) {
      return;
    }
    Ranks told = stream.untold;
    stream.untold = Ranks.none();
    send(stream, told, encoded.computeIfAbsent(told, ranks -> news(stream.mesh, ranks)));
  }

  private EncodedMessage news(String mesh, Ranks ranks) {
    return new EncodedMessage(states.apply(mesh, ranks));
  }

  private void send(Stream stream, Ranks told, EncodedMessage report) {
    stream.busy = true;
    underWay++;
    client
        .tell(stream.receiver, Action.REPORT, report, timeout)
        .onComplete(
            done -> {
              underWay--;
              stream.busy = false;
              if (done.failed()) {
                missed(stream, told, done.cause());
              } else {
                stream.misses = 0;
              }
              if (stream.misses < mostMisses) {
                send(stream, new HashMap<>());
              }
              answerIfQuiet();
            });
  }

  /**
   * A receiver that refuses a report has read it: it gets the next change, and not the same again.
   */
  private void missed(Stream stream, Ranks told, Throwable failure) {
    if (ErrorCode.of(failure).isPresent()) {
      LOG.warn("{} refused a report: {}", stream.receiver, failure.getMessage());
      stream.misses = 0;
      return;
    }
    stream.misses++;
    stream.untold = stream.untold.union(told);
    if (EventBusClient.isNobodyThere(failure) && isOpen(stream)) {
      LOG.info(
          "no more reports of {} to {}: {}", stream.mesh, stream.receiver, failure.getMessage());
      streams.get(stream.mesh).remove(stream.receiver);
    }
  }

  private boolean isOpen(Stream stream) {
    return streams.getOrDefault(stream.mesh, Map.of()).get(stream.receiver) == stream;
  }

  private void answerIfQuiet() {
    if (underWay == 0) {
      List<Promise<Void>> answered = List.copyOf(awaitingQuiet);
      awaitingQuiet.clear();
      answered.forEach(Promise::tryComplete);
    }
  }
}
