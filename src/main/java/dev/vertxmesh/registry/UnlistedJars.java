package dev.vertxmesh.registry;

import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.InternalNames;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Finds the uploaded jars of an older record that does not list them, by searching its state for
 * jar names.
 */
final class UnlistedJars {

  private static final Pattern WORD = Pattern.compile("[\\w.@-]+");

  private UnlistedJars() {}

  static List<String> of(MeshKind kind, JsonObject state) {
    return WORD.matcher(kind == MeshKind.PROCS ? state.encode() : "")
        .results()
        .map(MatchResult::group)
        .filter(InternalNames::isUploadedJar)
        .toList();
  }
}
