package dev.vertxmesh.cli;

import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceFiles;
import dev.vertxmesh.protocol.service.ServiceOption;
import dev.vertxmesh.protocol.service.ServiceOption.Scope;
import dev.vertxmesh.protocol.service.ServiceOption.Syntax;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Stack;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** A mixin with a flag for each row of the {@link OptionTable} that has a label. */
abstract class OptionFlags {

  /**
   * The flags that control the verdict on one update, shared by {@code mesh deploy} and {@code mesh
   * roll}.
   */
  static final class OfUpdate extends OptionFlags {
    OfUpdate() {
      super(Scope.DEPLOYMENT);
    }
  }

  /** Parses a duration for which {@code 0s} means disabled. */
  static final class DurationOrZero implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return duration(OptionTable.MIN_HEALTHY, text);
    }
  }

  private final Map<ServiceOption<?>, OptionSpec> flags = new LinkedHashMap<>();

  OptionFlags(Scope... scopes) {
    OptionTable.all().stream()
        .filter(option -> option.label().isPresent() && List.of(scopes).contains(option.scope()))
        .forEach(option -> flags.put(option, flag(option)));
  }

  @Spec
  void declare(CommandSpec mixin) {
    flags.values().forEach(mixin::addOption);
  }

  private static OptionSpec flag(ServiceOption<?> option) {
    OptionSpec.Builder flag =
        OptionSpec.builder(option.flags().get(0))
            .paramLabel(option.label().orElseThrow())
            .description(help(option));
    return switch (option.type().syntax()) {
      case NUMBER ->
          option.isReset(0)
              ? flag.type(Integer.class).converters(OptionFlags::numberOrNone).build()
              : flag.type(Integer.class).build();
      case DURATION ->
          flag.type(Duration.class).converters(text -> durationOrNone(option, text)).build();
      case TEXTS, FILES -> flag.type(List.class).auxiliaryTypes(String.class).build();
      case WORDS -> flag.type(List.class).parameterConsumer(OptionFlags::consumeArgument).build();
      default -> flag.type(String.class).build();
    };
  }

  private static String help(ServiceOption<?> option) {
    boolean isKept = option.scope() != Scope.DEPLOYMENT;
    List<String> sentences = new ArrayList<>(List.of(option.help()));
    if (option.type().json() == List.class || option.type().syntax() == Syntax.FILES) {
      sentences.add("Can be repeated.");
    }
    defaultText(option)
        .ifPresent(text -> sentences.add((isKept ? "Initially " : "Default: ") + text + "."));
    if (isKept && option.type().reset().isPresent()) {
      sentences.add("none restores the default.");
    }
    return String.join(" ", sentences);
  }

  /** Formats an option's default value in command-line syntax. */
  static Optional<String> defaultText(ServiceOption<?> option) {
    return option
        .byDefault()
        .map(value -> value instanceof Duration time ? DurationText.format(time) : value)
        .map(value -> value instanceof Enum<?> choice ? UserText.of(choice) : value.toString());
  }

  private static Object durationOrNone(ServiceOption<?> option, String text) {
    Optional<?> reset = option.type().reset();
    return reset.isPresent() && text.equals(ServiceOption.NONE)
        ? reset.get()
        : duration(option, text);
  }

  /**
   * Parses the duration of an option. Zero is accepted where it turns a check off. Where zero would
   * restore the default, as for a timeout, the user must write "none" instead.
   */
  private static Duration duration(ServiceOption<?> option, String text) {
    try {
      return option.isReset(Duration.ZERO)
          ? DurationText.parse(text)
          : DurationText.parseOrZero(text);
    } catch (IllegalArgumentException refused) {
      throw new TypeConversionException("'" + text + "': " + refused.getMessage());
    }
  }

  private static int numberOrNone(String text) {
    if (!text.matches("\\d{1,9}|" + ServiceOption.NONE)) {
      throw new TypeConversionException("'" + text + "': give a whole number, or none");
    }
    return text.equals(ServiceOption.NONE) ? 0 : Integer.parseInt(text);
  }

  private static Map<String, String> files(List<?> items) {
    Map<String, String> files = new LinkedHashMap<>();
    if (!items.equals(List.of(ServiceOption.NONE))) {
      for (Object item : items) {
        String[] parts = item.toString().split("=", 2);
        Path source = Path.of(UserText.path(parts[parts.length - 1]));
        ServiceFiles.add(
            files, parts.length == 2 ? parts[0] : ServiceFiles.defaultName(source), source);
      }
    }
    return files;
  }

  /** Consumes the next argument verbatim, even if it is an option of this command. */
  private static void consumeArgument(Stack<String> words, ArgSpec flag, CommandSpec command) {
    if (words.isEmpty()) {
      throw new ParameterException(
          command.commandLine(),
          ((OptionSpec) flag).longestName() + " needs its " + flag.paramLabel());
    }
    List<String> earlier = flag.getValue();
    List<String> all = earlier == null ? new ArrayList<>() : earlier;
    all.add(words.pop());
    flag.setValue(all);
  }

  /** Adds the flags that were given to {@code request}. List items are appended. */
  JsonObject addTo(JsonObject request) {
    flags.forEach(
        (option, flag) -> {
          Object value = flag.getValue();
          if (value instanceof List<?> paths && option.type().syntax() == Syntax.FILES) {
            request.put(
                option.field(),
                CliException.reading(flag.longestName() + ": ", () -> files(paths)));
          } else if (value instanceof List<?> items) {
            boolean resets =
                option.type().syntax() == Syntax.WORDS && items.equals(List.of(ServiceOption.NONE));
            JsonArray all = request.getJsonArray(option.field(), new JsonArray()).copy();
            request.put(option.field(), resets ? all : all.addAll(new JsonArray(items)));
          } else if (ServiceOption.NO_DURATION.equals(value)) {
            request.put(option.field(), ServiceOption.NONE);
          } else {
            Json.putGiven(request, option.field(), value);
          }
        });
    return request;
  }
}
