package dev.vertxmesh.host.notification;

import java.util.List;

/** The result of a comparison: the changes to send, and the new reported state. */
record Step<T>(T reported, List<Change> changes) {

  Step {
    changes = List.copyOf(changes);
  }
}
