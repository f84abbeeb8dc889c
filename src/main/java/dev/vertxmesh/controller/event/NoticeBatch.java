package dev.vertxmesh.controller.event;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Notice;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** Sends the events of one plan. Each has a notice of its own, unless there are many. */
final class NoticeBatch {

  private static final int FEW_EVENTS = 32;
  private static final int MAX_EVENTS_PER_NOTICE = 100;

  private final EventPublisher publisher;
  private final OwnerNotifier owner;
  private final int eventsPerNotice;
  private final List<MeshEvent> unsent = new ArrayList<>();

  /** The positions of the unsent events that the owner gets too. */
  private final BitSet forOwner = new BitSet();

  NoticeBatch(EventPublisher publisher, OwnerNotifier owner, int events) {
    this.publisher = publisher;
    this.owner = owner;
    this.eventsPerNotice = events > FEW_EVENTS ? MAX_EVENTS_PER_NOTICE : 1;
  }

  void add(MeshEvent event, boolean toOwner) {
    forOwner.set(unsent.size(), toOwner);
    unsent.add(event);
    if (unsent.size() == eventsPerNotice) {
      flush();
    }
  }

  void flush() {
    if (unsent.isEmpty()) {
      return;
    }
    Notice all = publisher.publish(unsent);
    List<MeshEvent> own = forOwner.stream().mapToObj(all.failures()::get).toList();
    unsent.clear();
    forOwner.clear();
    if (!own.isEmpty()) {
      owner.send(new Notice(all.mesh(), all.epoch(), all.sequence(), false, own));
    }
  }
}
