package dev.vertxmesh.runtime;

import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.EncodedMessage;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.Transport;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the states of ranks to their receivers, one report at a time; changes in the meantime go
 * into the next report. Confined to one context.
 */
public final class StateReporter {

  private static final Logger LOG = LoggerFactory.getLogger(StateReporter.class);
  private static final int PROBES_PER_OPEN = 2;

  /** Each failure has a stack trace, so a report of thousands would exceed the message limit. */
  static final int MAX_STATES = 250;

  private final Transport client;
  private final Duration timeout;
  private final int maxMisses;
  private final BiFunction<String, Ranks, StateReport> states;
  private final Map<String, Map<String, Stream>> streams = new HashMap<>();
  private final List<Promise<Void>> idleWaiters = new ArrayList<>();
  private Runnable collectChanges = () -> {};
  private int inFlight;

  /** One receiver of one mesh, and the changes that it has not received. */
  private static final class Stream {
    private final String mesh;
    private final String receiver;

    /** The rest of the changes that did not fit into one report. They precede all others. */
    private final Queue<Ranks> parts = new ArrayDeque<>();

    private Ranks unreported = Ranks.none();
    private boolean busy;
    private int misses;

    private Stream(String mesh, String receiver) {
      this.mesh = mesh;
      this.receiver = receiver;
    }

    private boolean hasChanges() {
      return !parts.isEmpty() || !unreported.isEmpty();
    }

    private Ranks takeChanges() {
      Ranks next = parts.isEmpty() ? unreported : parts.remove();
      unreported = unreported.minus(next);
      return next;
    }
  }

  /**
   * Creates a reporter without receivers. After {@code maxMisses} consecutive unanswered reports,
   * retries pause until the next change.
   */
  public StateReporter(
      Transport client,
      Duration timeout,
      int maxMisses,
      BiFunction<String, Ranks, StateReport> states) {
    this.client = client;
    this.timeout = timeout;
    this.maxMisses = maxMisses;
    this.states = states;
  }

  /**
   * Adds {@code receiver} to the receivers of {@code mesh}, unless it is known. Adding one also
   * probes two others, so that receivers that are gone are removed.
   */
  public void open(String mesh, String receiver) {
    Map<String, Stream> meshStreams = streams.computeIfAbsent(mesh, first -> new LinkedHashMap<>());
    if (!meshStreams.containsKey(receiver)) {
      List<Stream> leastRecentlyProbed =
          meshStreams.values().stream().limit(PROBES_PER_OPEN).toList();
      meshStreams.put(receiver, new Stream(mesh, receiver));
      leastRecentlyProbed.forEach(this::probe);
    } else {
      // The misses were those of an earlier controller at this address.
      meshStreams.get(receiver).misses = 0;
    }
  }

  /** Repeats what a receiver has not acknowledged, because it has shown that it is alive. */
  public void resume(String mesh, String receiver) {
    changedFor(receiver, mesh, Ranks.none());
  }

  /** Probes a receiver with an empty report, and moves it to the end of the probe order. */
  private void probe(Stream stream) {
    Map<String, Stream> meshStreams = streams.get(stream.mesh);
    meshStreams.remove(stream.receiver);
    meshStreams.put(stream.receiver, stream);
    if (!stream.busy) {
      send(stream, Ranks.none(), encodeReport(stream.mesh, Ranks.none()));
    }
  }

  /**
   * Sets what passes on the changes that the owner still collects, before a report that has waited
   * is sent. That report would already show them, and the next one would repeat them.
   */
  public void beforeWaitingReport(Runnable action) {
    collectChanges = action;
  }

  public void close(String mesh) {
    streams.remove(mesh);
  }

  /** Forgets all receivers, so that no report is repeated after its sender has stopped. */
  public void closeAll() {
    streams.clear();
  }

  public List<String> receivers(String mesh) {
    return List.copyOf(streams.getOrDefault(mesh, Map.of()).keySet());
  }

  /** Reports that these ranks have changed, without waiting for answers. */
  public void changed(String mesh, Ranks ranks) {
    Map<Ranks, EncodedMessage> encoded = new HashMap<>();
    for (Stream stream : List.copyOf(streams.getOrDefault(mesh, Map.of()).values())) {
      stream.unreported = stream.unreported.union(ranks);
      send(stream, encoded);
    }
  }

  /** Reports these ranks to one receiver only, if it is known. */
  public void changedFor(String receiver, String mesh, Ranks ranks) {
    Stream stream = streams.getOrDefault(mesh, Map.of()).get(receiver);
    if (stream != null) {
      stream.unreported = stream.unreported.union(ranks);
      send(stream, new HashMap<>());
    }
  }

  /**
   * Limits the terminations in an answer to {@code receiver}, which gets the others in reports.
   * Until then their ranks count as stopping if they are still deployed, and as unknown otherwise.
   */
  public StateReport limit(StateReport answer, String receiver) {
    List<RankReport> ends =
        answer.states().stream().filter(one -> one.state().status().isTerminated()).toList();
    if (ends.size() <= MAX_STATES) {
      return answer;
    }
    Map<Long, Ranks.Builder> byIncarnation = new LinkedHashMap<>();
    Ranks.Builder all = Ranks.builder();
    for (RankReport end : ends.subList(MAX_STATES, ends.size())) {
      all.addAll(end.ranks());
      byIncarnation
          .computeIfAbsent(end.state().incarnation(), first -> Ranks.builder())
          .addAll(end.ranks());
    }
    Ranks withheld = all.build();
    Ranks deployed = answer.unreleased().orElseGet(Ranks::none);
    List<RankReport> rest = new ArrayList<>(answer.without(withheld).states());
    byIncarnation.forEach(
        (incarnation, same) -> {
          Ranks ranks = same.build();
          placeholder(ranks.intersect(deployed), Status.STOPPING, incarnation).ifPresent(rest::add);
          placeholder(ranks.minus(deployed), Status.UNKNOWN, incarnation).ifPresent(rest::add);
        });
    open(answer.mesh(), receiver);
    changedFor(receiver, answer.mesh(), withheld);
    return new StateReport(answer.mesh(), answer.agent(), answer.epoch(), answer.known(), rest)
        .withUnreleased(deployed.minus(withheld))
        .withCasts(answer.casts().orElseGet(Ranks::none));
  }

  private static Optional<RankReport> placeholder(Ranks ranks, Status status, long incarnation) {
    return ranks.isEmpty()
        ? Optional.empty()
        : Optional.of(new RankReport(ranks, ResourceState.of(status, incarnation, 1)));
  }

  /** Completes when every receiver has received everything, or does not answer. */
  public Future<Void> whenIdle() {
    Promise<Void> quiet = Promise.promise();
    idleWaiters.add(quiet);
    completeIfIdle();
    return quiet.future();
  }

  private void send(Stream stream, Map<Ranks, EncodedMessage> encoded) {
    if (stream.busy || !stream.hasChanges() || !isOpen(stream)) {
      return;
    }
    Ranks reported = stream.takeChanges();
    if (!encoded.containsKey(reported)) {
      StateReport report = states.apply(stream.mesh, reported);
      if (report.states().size() > MAX_STATES) {
        stream.parts.addAll(split(reported, report.states()));
        send(stream, encoded);
        return;
      }
      encoded.put(reported, new EncodedMessage(report));
    }
    send(stream, reported, encoded.get(reported));
  }

  /**
   * Divides ranks into parts of {@link #MAX_STATES} states. The last also has those without one.
   */
  private static List<Ranks> split(Ranks ranks, List<RankReport> all) {
    List<Ranks> parts = new ArrayList<>();
    Ranks.Builder taken = Ranks.builder();
    for (int from = 0; from + MAX_STATES < all.size(); from += MAX_STATES) {
      Ranks.Builder part = Ranks.builder();
      all.subList(from, from + MAX_STATES).forEach(state -> part.addAll(state.ranks()));
      parts.add(part.build());
      taken.addAll(parts.get(parts.size() - 1));
    }
    parts.add(ranks.minus(taken.build()));
    return parts;
  }

  private EncodedMessage encodeReport(String mesh, Ranks ranks) {
    return new EncodedMessage(states.apply(mesh, ranks));
  }

  private void send(Stream stream, Ranks reported, EncodedMessage report) {
    stream.busy = true;
    inFlight++;
    client
        .tell(stream.receiver, Action.REPORT, report, timeout)
        .onComplete(
            done -> {
              if (stream.hasChanges()) {
                collectChanges.run();
              }
              inFlight--;
              stream.busy = false;
              if (done.failed()) {
                missed(stream, reported, done.cause());
              } else {
                stream.misses = 0;
              }
              if (stream.misses < maxMisses) {
                send(stream, new HashMap<>());
              }
              completeIfIdle();
            });
  }

  /**
   * Queues an unanswered report again. A refused report was delivered, so it is not repeated; the
   * receiver gets the next change.
   */
  private void missed(Stream stream, Ranks reported, Throwable failure) {
    if (ErrorCode.of(failure).isPresent()) {
      LOG.warn("{} refused a report: {}", stream.receiver, failure.getMessage());
      stream.misses = 0;
      return;
    }
    stream.misses++;
    stream.unreported = stream.unreported.union(reported);
    if (ReplyFailures.hasNoConsumer(failure) && isOpen(stream)) {
      LOG.info(
          "no longer reporting the states of {} to {}: {}",
          stream.mesh,
          stream.receiver,
          failure.getMessage());
      streams.get(stream.mesh).remove(stream.receiver);
    }
  }

  private boolean isOpen(Stream stream) {
    return streams.getOrDefault(stream.mesh, Map.of()).get(stream.receiver) == stream;
  }

  private void completeIfIdle() {
    if (inFlight == 0) {
      List<Promise<Void>> answered = List.copyOf(idleWaiters);
      idleWaiters.clear();
      answered.forEach(Promise::tryComplete);
    }
  }
}
