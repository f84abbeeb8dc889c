package dev.vertxmesh.cli;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** One row for each service, as {@code mesh services} and {@code mesh top} show it. */
final class ServiceSummary {

  /** Maps each rate field to its column title. */
  private static final Map<String, String> RATES =
      new TreeMap<>(
          Map.of(
              "http-rate", "requests/s", "message-rate", "messages/s", "error-rate", "errors/s"));

  private ServiceSummary() {}

  /** The names of the services in a list of meshes, without those that have stopped. */
  static List<String> names(List<JsonObject> meshes) {
    return meshes.stream()
        .filter(mesh -> !ClientCommand.hasEnded(mesh))
        .map(mesh -> mesh.getString("service-name"))
        .filter(Objects::nonNull)
        .distinct()
        .sorted()
        .toList();
  }

  /** Summarises the details of a service, which are empty if its controller has not answered. */
  static JsonObject of(String name, JsonObject details) {
    JsonObject options = details.getJsonObject("service", new JsonObject());
    JsonObject desired = details.getJsonObject("desired", new JsonObject());
    JsonObject traffic = details.getJsonObject("traffic", new JsonObject());
    JsonObject row =
        new JsonObject()
            .put("service", name)
            .put("version", desired.getInteger("version"))
            .put("jar", options.getString("jar"))
            .put("runtime", options.getString("runtime"))
            .put("replicas", desired.getInteger("ranks"))
            .put("ready", desired.getInteger("ready"))
            .put("state", state(details, desired, traffic))
            .put("ports", traffic.getJsonArray("ports", new JsonArray()))
            .put("addresses", traffic.getJsonArray("addresses", new JsonArray()));
    RATES.keySet().forEach(rate -> row.put(rate, traffic.getValue(rate)));

    if (traffic.getBoolean("not-measured", false)) {
      row.put("not-measured", true);
    }
    return row;
  }

  private static String state(JsonObject details, JsonObject desired, JsonObject traffic) {
    String state = details.getString("state", "unknown");
    if (desired.getInteger("ranks", -1) == 0) {
      return "scaled-to-0";
    }
    if (details.containsKey("roll")) {
      return details.getJsonObject("roll").getBoolean("under-way") ? "updating" : "halted";
    }
    if (!state.equals("running")) {
      return state;
    }
    if (!Json.rows(desired, "unhealthy").isEmpty()) {
      return "unhealthy";
    }
    return traffic.containsKey("problem") ? "degraded" : state;
  }

  /** Turns a summary into the cells of a table. */
  static JsonObject cells(JsonObject row) {
    if (row.getValue("ready") != null) {
      row.put("ready", row.getInteger("ready") + "/" + row.getInteger("replicas"));
    }
    if (row.getValue("jar") != null) {
      String number = row.getValue("version") == null ? "" : row.getValue("version") + " ";
      row.put("version", number + "(" + VerdictText.jar(row.getString("jar")) + ")");
    }
    RATES.forEach((rate, column) -> row.put(column, row.getValue(rate)));
    if (row.containsKey("not-measured")) {
      for (String column : List.of("requests/s", "errors/s")) {
        row.put(column, row.getDouble(column) > 0 ? row.getValue(column) + "+" : "not measured");
      }
    }
    row.put("ports", Json.joined(row.getJsonArray("ports")));
    row.put("addresses", Json.joined(row.getJsonArray("addresses")));
    row.getMap().replaceAll((key, value) -> Objects.requireNonNullElse(value, "-"));
    return row;
  }

  /** Prints the Traffic section of {@code mesh describe}, if the mesh has traffic. */
  static void printTraffic(Console console, String name, JsonObject details) {
    if (details.containsKey("traffic")) {
      List<JsonObject> row = List.of(cells(of(name, details)));
      console.section("Traffic", row, "ports requests/s messages/s errors/s addresses");
    }
  }
}
