package dev.vertxmesh.controller.keys;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Observed.Hosts;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.keys.KeySource;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Connects the keys of a mesh to its controller: decides when they are read, shows the reconciler
 * which JVM can run which of them, and names them in events and metrics.
 */
public final class KeyedRanks implements KeyRounds.Listener {

  /** How long placement waits for the keys of a new JVM, and a takeover for their names. */
  private static final Duration LISTING_WAIT = Duration.ofSeconds(1);

  /** How many failing keys have a metric of their own. */
  private static final int MAX_NAMED_FAILING = 20;

  private final MeshView mesh;
  private final PlanLoop loop;
  private final EventPublisher publisher;
  private final Supplier<List<Host>> offers;
  private final ControllerContext scope;
  private final KeyCatalog catalog;
  private final KeyRounds rounds;
  private final PeriodicTask periodic;

  /** The first request to each JVM in its tenure. */
  private final Map<Member, Future<?>> listings = new HashMap<>();

  /** The JVMs over which the keys were last spread evenly. Nothing moves until they change. */
  private Set<Member> balanced = Set.of();

  /** Whether keys were added that some JVM could not read, and may still lack. */
  private boolean shareOwed;

  private Optional<String> readFailure = Optional.empty();
  private Duration interval = KeySource.INTERVAL;
  private boolean started;

  /**
   * Creates the part for a mesh; {@code offers} supplies the JVMs that offer it, and {@code
   * sources} the address at which each serves its keys.
   */
  public KeyedRanks(
      MeshView mesh,
      PlanLoop loop,
      EventPublisher publisher,
      Supplier<List<Host>> offers,
      UnaryOperator<String> sources) {
    this.mesh = mesh;
    this.loop = loop;
    this.publisher = publisher;
    this.offers = offers;
    this.scope = mesh.scope();
    this.catalog = new KeyCatalog(mesh, sources);
    this.rounds = new KeyRounds(mesh, loop, catalog, this);
    this.periodic = new PeriodicTask(scope.scheduler(), () -> interval, (due, now) -> onInterval());
    publisher.nameRanks(catalog::nameOf, catalog::isNamed);
  }

  public void serve(Endpoint endpoint) {
    new KeyRequests(mesh, loop, publisher.log(), catalog, rounds, this::readers, () -> readFailure)
        .serve(endpoint);
  }

  /** Learns the names of the keys from this JVM, because the first events already need them. */
  public Future<?> beforeTakeover() {
    return list(scope.registry().membership().localNode(), () -> {});
  }

  private Future<?> list(String node, Runnable afterwards) {
    return scope
        .scheduler()
        .within(
            LISTING_WAIT, "the keys", catalog.ask(node, false).andThen(done -> afterwards.run()))
        .otherwiseEmpty();
  }

  public void close() {
    periodic.stop();
  }

  private void onInterval() {
    catalog.retain(offers.get().stream().map(Host::member).toList());
    publisher.log().forget(mesh.desired().vacant());
    rounds.next();
  }

  // Placement

  @Override
  public List<Member> readers() {
    return offers.get().stream()
        .filter(Host::accepting)
        .map(Host::member)
        .filter(jvm -> !mesh.isLost(jvm))
        .toList();
  }

  /** Adds what each JVM lacks. One that has never read the keys is left out. */
  public Hosts restrict(Hosts offered) {
    List<Host> able =
        offered.all().stream().filter(host -> catalog.keysOf(host.member()).isPresent()).toList();
    Map<String, Ranks> lacking = new HashMap<>();
    able.forEach(host -> lacking.put(host.member().node(), catalog.lackedBy(host.member())));
    boolean listed =
        readers().stream()
            .allMatch(jvm -> listings.containsKey(jvm) && listings.get(jvm).isComplete());
    return new Hosts(
        able,
        offered.fresh() && listed,
        offered.requirements(),
        offered.turn(),
        lacking,
        !balanced.equals(sharing()),
        offered.moves());
  }

  /** The JVMs that should have equal shares. One that is excluded gets its share afterwards. */
  private Set<Member> sharing() {
    return offers.get().stream()
        .filter(host -> host.accepting() && !host.drained())
        .map(Host::member)
        .filter(jvm -> !mesh.isLost(jvm) && catalog.keysOf(jvm).isPresent())
        .filter(
            jvm ->
                mesh.assignments().exclusions().stream()
                    .noneMatch(one -> one.node().equals(jvm.node())))
        .collect(Collectors.toSet());
  }

  public void onPlan(Plan plan) {
    if (mesh.phase() != Phase.RUNNING) {
      return;
    }
    if (!started) {
      started = true;
      periodic.start();
    }
    List<Member> readers = readers();
    listings.keySet().retainAll(readers);
    for (Member jvm : readers) {
      if (!listings.containsKey(jvm)) {
        listings.put(jvm, list(jvm.node(), rounds::next).onComplete(done -> loop.run()));
      }
    }
    reviewBalance(plan);
    measure();
  }

  private void reviewBalance(Plan plan) {
    Set<Member> jvms = sharing();
    if (shareOwed
        && !mesh.isEditing()
        && jvms.stream().allMatch(jvm -> catalog.lackedBy(jvm).isEmpty())) {
      shareOwed = false;
      balanced = Set.of();
    }
    if (!balanced.equals(jvms)) {
      IntSummaryStatistics shares =
          jvms.stream()
              .mapToInt(
                  jvm ->
                      mesh.slots()
                          .count(
                              slot ->
                                  slot.staysOnMember() && slot.current().member().isSameAgent(jvm)))
              .summaryStatistics();
      boolean even =
          shares.getMax() - shares.getMin() <= 1
              && !plan.needsHosts()
              && !plan.assignments().slots().anyMatch(KeyedRanks::isBetweenJvms);
      balanced = even ? jvms : Set.of();
    }
  }

  /** Whether a key moves or fails over, so that the shares are about to change. */
  private static boolean isBetweenJvms(SlotState slot) {
    return slot.isMoving()
        || (slot.isPending() && !slot.current().isAlive() && slot.failures() == 0);
  }

  // Events and metrics

  private void measure() {
    Ranks failing = mesh.ranks(SlotState::isRecovering);
    scope
        .meters()
        .keys(
            failing.size(),
            failing.stream().limit(MAX_NAMED_FAILING).mapToObj(catalog::nameOf).toList(),
            readFailure.isPresent());
  }

  @Override
  public void onRead(Optional<String> failure) {
    if (failure.isPresent() != readFailure.isPresent()) {
      publisher.announce(
          MeshEvent.Kind.OTHER,
          Status.RUNNING,
          Ranks.none(),
          failure.orElse("the keys can be read again"));
    }
    readFailure = failure;
    if (!interval.equals(catalog.interval())) {
      interval = catalog.interval();
      periodic.stop();
      periodic.start();
    }
    measure();
  }

  @Override
  public void onAdding(Ranks ranks, boolean partial) {
    publisher.log().forget(ranks);
    shareOwed |= partial && !ranks.isEmpty();
  }

  @Override
  public void onRemovedWhileDown(Ranks ranks) {
    if (!ranks.isEmpty()) {
      publisher.announce(MeshEvent.Kind.STOPPED, Status.STOPPED, ranks, Desired.KEY_REMOVED);
    }
  }
}
