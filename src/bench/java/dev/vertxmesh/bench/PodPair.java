package dev.vertxmesh.bench;

import static org.awaitility.Awaitility.await;

import dev.vertxmesh.arbiter.ControlPlane;
import dev.vertxmesh.bench.PodMain.Program;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Plays the kubelet for two pods that run {@link PodMain}, and reads their ledger. */
final class PodPair implements AutoCloseable {

  /** What happens to the pod of the singleton. */
  enum Fault {
    SIGTERM("SIGTERM", Goal.J33_SIGTERM),
    CRASH("Container crash", Goal.J33_CRASH),
    LOST_NODE("Lost node", Goal.J33_LOST_NODE);

    final String label;
    final Goal goal;

    Fault(String label, Goal goal) {
      this.label = label;
      this.goal = goal;
    }
  }

  private record Pod(Peer jvm, JsonObject status) {}

  /** A line of the ledger. All JVMs of a Linux machine share the monotonic clock. */
  private record Work(long nanos, long pid, long token) {}

  /** A kubelet inspects its containers once a second. */
  private static final Duration KUBELET_DELAY = Duration.ofSeconds(1);

  private static final Duration SETTLING = Duration.ofSeconds(4);
  private static final String CONTAINER = "app";

  private final String application = "bench-" + UUID.randomUUID();
  private final List<Pod> pods = new ArrayList<>();
  private final Run run;
  private final ControlPlane kubernetes;
  private final Program program;
  private final String name;
  private final Path ledger;
  private int started;

  PodPair(Run run, ControlPlane kubernetes, Program program) throws IOException {
    this.run = run;
    this.kubernetes = kubernetes;
    this.program = program;
    name = program.name().toLowerCase(Locale.ROOT);
    ledger = Files.writeString(run.directory().resolve(name + ".ledger"), "");
    String write = program == Program.FABRIC8 ? "patch" : "update";
    kubernetes.createAccount(name, List.of("get", "create", write), List.of("get"));
  }

  /** Completes the pair, and returns the nanoseconds from the fault until the other pod works. */
  long failOver(Fault fault) throws IOException, InterruptedException {
    while (pods.size() < 2) {
      startPod();
    }
    if (program == Program.CLUSTERED) {
      pods.forEach(PodPair::awaitBothMembers);
    }
    Gauge.rest(SETTLING);
    long pid = awaitWork(System.nanoTime(), 0).pid();
    Pod holder = pods.stream().filter(pod -> pod.jvm().pid() == pid).findFirst().orElseThrow();
    long begin = System.nanoTime();
    switch (fault) {
      case SIGTERM -> holder.jvm().terminate();
      case CRASH -> crash(holder);
      case LOST_NODE -> holder.jvm().freeze();
    }
    long end = awaitWork(begin, pid).nanos();
    if (fault == Fault.LOST_NODE) {
      // The ledger shows whether the old instance works again when its node returns.
      holder.jvm().resume();
      Gauge.rest(SETTLING);
    } else {
      pods.remove(holder);
    }
    return end - begin;
  }

  private void startPod() throws IOException {
    String pod = name + "-" + ++started;
    kubernetes.createPod(pod, name, CONTAINER);
    Map<String, String> environment = new HashMap<>(run.environment());
    environment.putAll(kubernetes.environmentOfPod(pod));
    environment.put("MESH_HOST_NAME", pod);
    List<String> command =
        new ArrayList<>(
            List.of(PodMain.class.getName(), program.name(), application, ledger.toString()));
    pods.forEach(other -> command.addAll(other.jvm().awaitUp()));
    Peer jvm =
        Peer.start(
            pod, command, run.directory(), List.of("-Dlauncher.log.level=INFO"), environment);
    JsonObject status = ControlPlane.running(CONTAINER, Instant.now());
    pods.add(new Pod(jvm, status));
    kubernetes.report(pod, status);
    jvm.awaitUp();
  }

  private static void awaitBothMembers(Pod pod) {
    await("two members in " + pod.jvm().name())
        .atMost(Application.LIMIT)
        .until(
            () ->
                pod.jvm().order(Application.MEMBERS, Application.NOTHING).getInteger("count") == 2);
  }

  private void crash(Pod pod) {
    pod.jvm().kill();
    JsonObject exit = ControlPlane.terminated(pod.status(), "Error", Instant.now());
    Gauge.rest(KUBELET_DELAY);
    kubernetes.report(pod.jvm().name(), exit);
  }

  private Work awaitWork(long after, long excludedPid) {
    return await("the singleton in " + ledger)
        .atMost(Application.LIMIT)
        .pollInterval(Duration.ofMillis(250))
        .until(
            () ->
                read()
                    .filter(work -> work.nanos() > after && work.pid() != excludedPid)
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  /** Fails if an instance has worked after its successor, or shares its token with another. */
  void checkLedger() throws IOException {
    List<Work> all = read().toList();
    for (int index = 1; index < all.size(); index++) {
      Work before = all.get(index - 1);
      Work work = all.get(index);
      boolean sameInstance = work.pid() == before.pid() && work.token() == before.token();
      if (!sameInstance && work.token() <= before.token()) {
        throw new IllegalStateException("%s follows %s in %s".formatted(work, before, ledger));
      }
    }
  }

  private Stream<Work> read() throws IOException {
    String text = Files.readString(ledger);
    return text.substring(0, text.lastIndexOf('\n') + 1)
        .lines()
        .map(JsonArray::new)
        .map(line -> new Work(line.getLong(0), line.getLong(1), line.getLong(2)))
        .sorted(Comparator.comparingLong(Work::nanos));
  }

  @Override
  public void close() {
    pods.forEach(pod -> pod.jvm().kill());
  }
}
