package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Rollout;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/** Describes the progress of a mesh's rolling update. */
public record RolloutProgress(MeshView mesh) {

  /**
   * Returns a text such as "half rolled: ranks 0-3 have class path v2, ranks 4-7 have class path
   * v1".
   */
  public String describe() {
    Rollout rollout = mesh.rollout();
    Ranks wanted = mesh.ranks(slot -> !slot.isIntentionallyDown());
    if (rollout.isRunning()) {
      Ranks updating = mesh.ranks(slot -> slot.is(Reason.UPDATE));
      Ranks verifying = mesh.ranks(slot -> slot.is(Stage.VERIFYING));
      String now =
          updating.isEmpty()
              ? ""
              : (verifying.equals(updating) ? "; checking the health of " : "; updating ")
                  + vocabulary().named(updating);
      return "%s: %s of %s %s have %s%s"
          .formatted(
              rollout.failure().isEmpty() ? "rolling" : "rolling back",
              ranksWithVersion(rollout.target()).minus(updating).size(),
              wanted.size(),
              vocabulary().choose("ranks", "replicas"),
              name(rollout.target()),
              now);
    }
    List<Versions.Version> latestFirst = new ArrayList<>(mesh.versions().all());
    Collections.reverse(latestFirst);
    return latestFirst.stream()
        .map(Versions.Version::number)
        .filter(version -> !ranksWithVersion(version).isEmpty())
        .map(
            version ->
                vocabulary().named(ranksWithVersion(version))
                    + (ranksWithVersion(version).size() == 1 ? " has " : " have ")
                    + name(version))
        .collect(
            Collectors.joining(", ", vocabulary().choose("half rolled: ", "partly updated: "), ""));
  }

  private Ranks ranksWithVersion(int version) {
    return mesh.ranks(slot -> !slot.isIntentionallyDown() && slot.version() == version);
  }

  /** Names a version by its class path or verticle, or by its number if that would be ambiguous. */
  private String name(int number) {
    Versions versions = mesh.versions();
    String description = versions.get(number).describe();
    if (mesh.scope().isService()) {
      return "version " + number + " (" + description + ")";
    }
    int other =
        number == mesh.rollout().target() ? mesh.rollout().lastGood() : mesh.rollout().target();
    return description.isEmpty()
            || (other != number && description.equals(versions.get(other).describe()))
        ? "version " + number
        : description;
  }

  private Vocabulary vocabulary() {
    return mesh.scope().vocabulary();
  }
}
