package dev.vertxmesh.simulation;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Transport;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The address of an owner or a subscriber, and the notices that have arrived there. */
final class Inbox {
  final String address;

  /** Including heartbeats and repetitions. */
  final List<Notice> notices = new ArrayList<>();

  boolean acknowledges = true;

  private final World world;

  Inbox(World world, Transport transport, String address) {
    this.world = world;
    this.address = address;
    world.await(
        transport
            .endpoint(address, Long.MAX_VALUE)
            .on(Action.NOTICE, Notice.class, this::receive)
            .open());
  }

  private Future<?> receive(Notice notice) {
    notices.add(notice);
    return acknowledges ? Future.succeededFuture() : Promise.promise().future();
  }

  List<String> ids() {
    return notices.stream().map(Notice::id).toList();
  }

  /** The events of each notice, once. */
  List<MeshEvent> events() {
    return notices.stream().distinct().flatMap(notice -> notice.failures().stream()).toList();
  }

  List<MeshEvent> events(Kind kind) {
    return events().stream().filter(event -> event.kind() == kind).toList();
  }

  List<Kind> kinds() {
    return events().stream().map(MeshEvent::kind).toList();
  }

  /** Waits for the first event of that kind. */
  MeshEvent await(Kind kind) {
    return await(event -> event.kind() == kind);
  }

  MeshEvent await(Predicate<MeshEvent> wanted) {
    world.await("an event", () -> events().stream().anyMatch(wanted));
    return events().stream().filter(wanted).findFirst().orElseThrow();
  }

  /** Waits for so many events, and returns all. */
  List<MeshEvent> await(int count) {
    world.await(count + " events", () -> events().size() >= count);
    return events();
  }
}
