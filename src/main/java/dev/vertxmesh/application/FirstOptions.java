package dev.vertxmesh.application;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The options with which the parts of an application's node have started. Refuses each later option
 * that cannot reach them. Thread-safe.
 */
public final class FirstOptions implements Shareable {

  /** What starts with the first of certain calls. */
  enum Part {
    DEPLOYMENTS("deployVerticle"),
    SUPERVISOR("supervise"),
    VOTER("singleton or spread");

    private final String calls;

    Part(String calls) {
      this.calls = calls;
    }
  }

  /** The settings by which the JVMs decide among themselves, which only the voter uses. */
  private static final List<Setting<?>> OF_THE_VOTE =
      List.of(
          MeshSettings.APPLICATION,
          MeshSettings.APPLICATION_VERSION,
          MeshSettings.HOST_NAME,
          MeshSettings.QUORUM_TIMEOUT,
          MeshSettings.QUORUM_INITIAL_HOSTS);

  private record Options(Settings settings, FailoverOptions failover) {}

  private final Map<Part, Options> started = new EnumMap<>(Part.class);

  /** The latest options of {@code Mesh.create} that name an arbiter or the nodes. */
  private FailoverOptions declared = FailoverOptions.NONE;

  private FirstOptions() {}

  public static FirstOptions of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, FirstOptions>getLocalMap(FirstOptions.class.getName())
        .computeIfAbsent("", absent -> new FirstOptions());
  }

  /** Throws an IllegalStateException if the voter would start without its declared options. */
  synchronized void onStart(Part part, Settings settings, FailoverOptions failover) {
    if (part == Part.VOTER && !lacking(failover, declared).isEmpty()) {
      throw new IllegalStateException(
          ("this Mesh lacks the %s of another Mesh.create on this Vertx. Make the call on that"
                  + " Mesh, or pass all options to one Mesh.create")
              .formatted(String.join(", ", lacking(failover, declared))));
    }
    started.put(part, new Options(settings, failover));
  }

  /** Forgets the options of a part that has failed to start. */
  synchronized void onFailure(Part part) {
    started.remove(part);
    declared = FailoverOptions.NONE;
  }

  /**
   * Takes the options of {@code Mesh.create}.
   *
   * @throws IllegalStateException if the voter has started, and decides by others
   */
  public synchronized void declare(Settings settings, FailoverOptions failover) {
    require(Part.VOTER, OF_THE_VOTE, settings, failover);
    if (failover.arbiter().isPresent() || failover.nodes().isPresent()) {
      declared = failover;
    }
  }

  /** Throws an IllegalStateException if the part of a call has started with other options. */
  synchronized void requireSame(Part part, Settings settings, FailoverOptions failover) {
    require(
        part,
        MeshSettings.all().stream().filter(setting -> isUsedBy(part, setting)).toList(),
        settings,
        failover);
  }

  /**
   * The timeout of asks applies to each {@code Mesh}, and the cluster was joined before any part.
   */
  private static boolean isUsedBy(Part part, Setting<?> setting) {
    return setting != MeshSettings.ASK_TIMEOUT
        && !setting.name().startsWith("mesh.cluster.")
        && (part == Part.VOTER || !OF_THE_VOTE.contains(setting));
  }

  /** Values may be secret, and are not shown. */
  private void require(
      Part part, List<Setting<?>> used, Settings settings, FailoverOptions failover) {
    Options first = started.get(part);
    if (first == null) {
      return;
    }
    List<String> late = lacking(first.failover(), failover);
    for (Setting<?> setting : used) {
      if (!settings.source(setting).equals(Settings.DEFAULT)
          && !settings.get(setting).equals(first.settings().get(setting))) {
        late.add(setting.name());
      }
    }
    if (!late.isEmpty()) {
      throw new IllegalStateException(
          ("the first call of %s on this Vertx was made without this %s, which cannot change"
                  + " afterwards. Pass all options to one Mesh.create before that call, and get the"
                  + " same Mesh elsewhere with Mesh.create(vertx)")
              .formatted(part.calls, String.join(", ", late)));
    }
  }

  /** The options of {@code wanted} that {@code used} does not have. */
  private static List<String> lacking(FailoverOptions used, FailoverOptions wanted) {
    List<String> names = new ArrayList<>();
    if (wanted.nodes().isPresent() && !wanted.nodes().equals(used.nodes())) {
      names.add("MeshOptions.nodes");
    }
    boolean areAlone = used.arbiter().isPresent() && !used.isShared() && !wanted.isShared();
    if (wanted.arbiter().isPresent() && !wanted.arbiter().equals(used.arbiter()) && !areAlone) {
      names.add("MeshOptions.arbiter");
    }
    return names;
  }
}
