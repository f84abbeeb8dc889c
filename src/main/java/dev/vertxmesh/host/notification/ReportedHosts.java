package dev.vertxmesh.host.notification;

import static dev.vertxmesh.host.notification.ChatText.quote;

import dev.vertxmesh.host.notification.Change.Event;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * The hosts that have a webhook. Each adds itself, and removes itself when it shuts down, so a
 * listed host that is not a cluster member has been lost.
 */
record ReportedHosts(List<Host> hosts) {

  static final ReportedHosts NONE = new ReportedHosts(List.of());

  /** A host, the node of its JVM, and whether its loss has been reported. */
  record Host(String name, String node, boolean lost) {}

  /** Compares the list with the {@code members} that host {@code name} on {@code node} sees. */
  Step<ReportedHosts> compare(String name, String node, Collection<String> members) {
    List<Change> changes = new ArrayList<>();
    List<Host> after = new ArrayList<>();
    for (Host host : hosts) {
      boolean isOwn = host.name.equals(name);
      boolean gone = isOwn ? !host.node.equals(node) : !members.contains(host.node);
      if (gone && !host.lost) {
        changes.add(change(Event.HOST_LOST, host, "has left the cluster unexpectedly."));
      }
      if (isOwn && (gone || host.lost)) {
        changes.add(change(Event.RECOVERED, host, "is back."));
      }
      after.add(
          isOwn ? new Host(name, node, false) : new Host(host.name, host.node, gone || host.lost));
    }
    if (hosts.stream().noneMatch(host -> host.name.equals(name))) {
      after.add(new Host(name, node, false));
    }
    return new Step<>(new ReportedHosts(after), changes);
  }

  ReportedHosts without(String node) {
    return new ReportedHosts(hosts.stream().filter(host -> !host.node.equals(node)).toList());
  }

  private static Change change(Event event, Host host, String text) {
    return new Change(event, Map.of("host", host.name), "Host " + quote(host.name) + " " + text);
  }
}
