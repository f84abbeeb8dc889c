package dev.vertxmesh.compat;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceOption;
import dev.vertxmesh.protocol.service.ServiceRuntime;
import dev.vertxmesh.settings.UserText;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Adapts service requests and definitions to hosts with a lower protocol number, or refuses what
 * those hosts cannot run.
 */
public final class OlderServiceHosts {

  private static final int HEALTH_URL_PROTOCOL = 2;

  private OlderServiceHosts() {}

  /** The same request with only the fields that hosts without a protocol number read. */
  public static DeployService readable(DeployService request) {
    Map<ServiceOption<?>, Object> known = new HashMap<>(request.options());
    known.keySet().removeIf(option -> option.protocol() > 0);
    return new DeployService(
        request.service(), request.jar(), known, request.unsetEnv(), false, false);
  }

  /**
   * Omits the jar's required Java version if a host cannot read that field, or if it is the only
   * difference from the definition that an earlier release has {@code stored}.
   */
  public static ServiceDefinition storable(
      ServiceDefinition definition, Optional<ServiceDefinition> stored, List<Integer> protocols) {
    ServiceDefinition without = definition.compiledFor(0);
    boolean readable = protocols.stream().allMatch(one -> one >= OptionTable.JAVA.protocol());
    return readable && !stored.equals(Optional.of(without)) ? definition : without;
  }

  /**
   * Refuses a service that one of the hosts would run or store wrongly.
   *
   * @param protocols the protocol number of each host, by its name
   */
  public static void requireSupport(
      String service, Map<ServiceOption<?>, Object> options, Map<String, Integer> protocols) {
    int lowest = protocols.values().stream().min(Integer::compare).orElse(Integer.MAX_VALUE);
    List<ServiceOption<?>> unknown =
        options.keySet().stream()
            .filter(option -> protocol(option, options.get(option)) > lowest)
            .toList();
    int needed =
        unknown.stream().mapToInt(option -> protocol(option, options.get(option))).max().orElse(0);
    if (needed > 0) {
      throw ErrorCode.CONFLICT.because(
          "service %s needs %s, which hosts of an earlier release do not support: upgrade %s first"
              .formatted(
                  service,
                  unknown.stream()
                      .map(option -> name(option, options.get(option)))
                      .distinct()
                      .collect(Collectors.joining(", ")),
                  protocols.keySet().stream()
                      .filter(host -> protocols.get(host) < needed)
                      .collect(Collectors.joining(", "))));
    }
  }

  private static int protocol(ServiceOption<?> option, Object value) {
    if (isHealthUrl(option, value)) {
      return HEALTH_URL_PROTOCOL;
    }
    return isUsed(option, value) ? option.protocol() : 0;
  }

  private static boolean isHealthUrl(ServiceOption<?> option, Object value) {
    return option == OptionTable.HEALTH && !value.toString().startsWith("/");
  }

  /**
   * Whether a value needs support from the hosts. The clustered runtime and the default of an
   * option work on every host.
   */
  private static boolean isUsed(ServiceOption<?> option, Object value) {
    return value != ServiceRuntime.CLUSTERED && option.byDefault().filter(value::equals).isEmpty();
  }

  private static String name(ServiceOption<?> option, Object value) {
    if (List.of(OptionTable.RUNTIME, OptionTable.MAIN, OptionTable.ARGUMENTS).contains(option)) {
      return "the standalone runtime";
    }
    String flag = option.flags().get(0);
    if (isHealthUrl(option, value)) {
      return flag + " with a URL";
    }
    return value instanceof Enum<?> choice ? flag + " " + UserText.of(choice) : flag;
  }
}
