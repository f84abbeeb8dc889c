package dev.vertxmesh.cli;

import dev.vertxmesh.settings.DurationText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** How one update is judged: the options that {@code mesh deploy} and {@code mesh roll} share. */
final class VerdictOptions {

  @Option(
      names = "--accept",
      paramLabel = "<route>",
      description =
          "Exempts a route ('GET /items/:id' or /items/:id), an event-bus address or a port from this update's comparison with the old version.")
  private final List<String> accept = new ArrayList<>();

  @Option(
      names = "--watch",
      paramLabel = "<duration>",
      converter = DurationOrZero.class,
      description =
          "How long the new version is watched after this update. Default: 2m; 0s for none.")
  private Duration watch;

  /** Reads a duration that {@code 0s} turns off. */
  static final class DurationOrZero implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      try {
        return DurationText.parseOrZero(text);
      } catch (IllegalArgumentException refused) {
        throw new TypeConversionException("'" + text + "': " + refused.getMessage());
      }
    }
  }

  /** Adds the options that were given to {@code request}. */
  JsonObject addTo(JsonObject request) {
    if (!accept.isEmpty()) {
      request.put(
          "accept",
          request.getJsonArray("accept", new JsonArray()).copy().addAll(new JsonArray(accept)));
    }
    Json.putGiven(request, "watch-ms", watch);
    return request;
  }
}
