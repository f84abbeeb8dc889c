package dev.vertxmesh.controller.health;

import dev.vertxmesh.controller.health.MonitoredService.Replica;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.Examination;
import dev.vertxmesh.protocol.ProcMessages.ExamineProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.verdict.Sample;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Asks the replicas of a service what they serve and how they are. */
record Sampler(Transport transport, String service) {

  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration EXAMINATION = Duration.ofSeconds(15);

  /** The samples of the replicas that answer and run the application. Never fails. */
  Future<List<Sample>> sample(List<Replica> replicas, DescribeProc question) {
    List<Future<Optional<Sample>>> answers =
        replicas.stream().map(replica -> sample(replica.proc(), question)).toList();
    return Future.all(answers)
        .map(all -> answers.stream().flatMap(answer -> answer.result().stream()).toList());
  }

  private Future<Optional<Sample>> sample(String proc, DescribeProc question) {
    return transport
        .ask(Addresses.proc(proc), Action.DESCRIBE_PROC, question, ProcState.class, TIMEOUT)
        .map(
            state -> state.traffic().stream().filter(one -> one.mesh().equals(service)).findFirst())
        .map(own -> own.map(traffic -> toSample(proc, traffic)))
        .otherwise(Optional.empty());
  }

  private static Sample toSample(String proc, Traffic traffic) {
    return new Sample(
        proc,
        traffic.ports(),
        traffic.addresses(),
        traffic.unhealthy(),
        traffic.heap().orElse(0.0),
        traffic.blocked().map(Duration::toMillis).orElse(0L),
        traffic.evidence());
  }

  /** The lines of a thread dump and a class histogram, or why there are none. Never fails. */
  Future<List<String>> examine(Replica replica, boolean withdraw) {
    return transport
        .ask(
            Addresses.proc(replica.proc()),
            Action.EXAMINE_PROC,
            new ExamineProc(withdraw),
            Examination.class,
            EXAMINATION)
        .map(
            found ->
                Stream.of("Threads:", found.threads(), "Heap by class:", found.histogram())
                    .flatMap(String::lines)
                    .toList())
        .otherwise(failure -> List.of("No thread dump: " + EventBusClient.describe(failure)));
  }
}
