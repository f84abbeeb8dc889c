package dev.vertxmesh.simulation;

import dev.vertxmesh.registry.LeaseRecord;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import io.vertx.core.Handler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** One run of a host in the cluster, and its view of the other members. */
final class Member implements Members {

  final Machine machine;
  final Jvm jvm;

  /** The nodes of its procs. */
  final Set<String> attached = new LinkedHashSet<>();

  /** When it last exchanged a heartbeat with each other member. */
  final Map<Member, Long> heardAt = new HashMap<>();

  /** They get each record that is written to the registry, or removed from it. */
  final List<BiConsumer<Object, Boolean>> entryListeners = new ArrayList<>();

  final List<Consumer<LeaseRecord>> expiryListeners = new ArrayList<>();

  Side side;

  /** Whether its process has exited on a running machine, so that connections are refused. */
  boolean portClosed;

  private final String node;
  private final List<Watch> watches = new ArrayList<>();
  private List<String> view = List.of();

  private record Watch(Context context, Handler<MembershipChange> handler) {}

  Member(String node, Machine machine, Jvm jvm) {
    this.node = node;
    this.machine = machine;
    this.jvm = jvm;
  }

  /** Whether it knows the current members of its side. */
  boolean isUpToDate() {
    return view.equals(side.nodes());
  }

  /** Adopts a view, and reports the differences. */
  void updateView(List<String> nodes) {
    List<String> before = view;
    view = nodes;
    before.stream()
        .filter(other -> !view.contains(other))
        .forEach(other -> report(MembershipChange.Kind.LEFT, other));
    view.stream()
        .filter(other -> !before.contains(other))
        .forEach(other -> report(MembershipChange.Kind.JOINED, other));
  }

  void onMerged() {
    view = side.nodes();
    report(MembershipChange.Kind.MERGED, node);
  }

  void report(MembershipChange.Kind kind, String other) {
    MembershipChange change =
        new MembershipChange(kind, other, !Members.isAttached(other), view.size());
    for (Watch watch : watches) {
      watch
          .context()
          .execute(
              () -> {
                if (watches.contains(watch)) {
                  watch.handler().handle(change);
                }
              });
    }
  }

  @Override
  public String localNode() {
    return node;
  }

  @Override
  public List<String> nodes() {
    return view;
  }

  @Override
  public boolean isPresent(String other) {
    return view.contains(Members.memberOf(other));
  }

  @Override
  public boolean hasData() {
    return true;
  }

  @Override
  public Registration watch(Handler<MembershipChange> handler) {
    Watch watch = new Watch(jvm.context(), handler);
    watches.add(watch);
    return () -> watches.remove(watch);
  }

  @Override
  public String toString() {
    return node;
  }
}
