package dev.vertxmesh;

import dev.vertxmesh.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.TreeMap;

/**
 * Settings for a {@link Mesh}, which override the environment and system properties. {@code
 * docs/settings.md} lists them.
 */
public final class MeshOptions {

  private final Map<String, String> settings = new TreeMap<>();

  /** Creates options that override nothing. */
  public MeshOptions() {}

  /** Creates options from setting names with string, number or boolean values. */
  public MeshOptions(JsonObject json) {
    json.forEach(entry -> set(entry.getKey(), String.valueOf(entry.getValue())));
  }

  /** Overrides one setting: {@code set("mesh.ask.timeout", "5s")}. {@link Mesh} validates it. */
  public MeshOptions set(String name, String value) {
    settings.put(name, value);
    return this;
  }

  /** Returns these settings in the form that {@link #MeshOptions(JsonObject)} reads. */
  public JsonObject toJson() {
    return new JsonObject(new TreeMap<String, Object>(settings));
  }

  /** Applies these options on top of the environment and the system properties. */
  Settings resolve() {
    return Settings.ofVerticle(settings);
  }
}
