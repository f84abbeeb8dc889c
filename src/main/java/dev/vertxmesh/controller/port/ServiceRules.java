package dev.vertxmesh.controller.port;

import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.Deadlines;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The rules that the versions of a service impose on its controller. During an update two versions
 * run, and the more conservative of their options applies.
 */
public record ServiceRules(Versions versions, Rollout rollout) {

  public Policy applyTo(Policy policy) {
    Set<Integer> stopFirst =
        versions.all().stream()
            .filter(version -> !version.spec().startsFirst())
            .map(Versions.Version::number)
            .collect(Collectors.toSet());
    return policy.forService(
        stopFirst,
        inUse().noneMatch(stopFirst::contains),
        stopDeadline().map(Duration::toMillis).orElse(policy.stopDeadline()));
  }

  public Optional<Duration> startTimeout() {
    return longest(OptionTable.START_TIMEOUT::of);
  }

  /** The stop deadline that gives requests their full stop timeout. */
  public Optional<Duration> stopDeadline() {
    return longest(OptionTable.STOP_TIMEOUT::of).map(Deadlines::stopDeadlineFor);
  }

  private Optional<Duration> longest(Function<ServiceDefinition, Optional<Duration>> option) {
    return inUse()
        .flatMap(number -> versions.get(number).spec().service().flatMap(option).stream())
        .max(Comparator.naturalOrder());
  }

  /**
   * The numbers of the versions in use: the target, and either the control replica's version or the
   * last good one.
   */
  public Stream<Integer> inUse() {
    return Stream.of(
        rollout.target(), rollout.hasControl() ? rollout.previous() : rollout.lastGood());
  }

  /** Whether {@code proc} has a start-first version, whose lease never expires. */
  public boolean isKept(Instance proc) {
    return versions.all().stream()
        .filter(version -> version.number() == proc.version())
        .anyMatch(
            version -> version.spec().serviceName().isPresent() && version.spec().startsFirst());
  }

  public boolean isStandalone(Instance proc) {
    return isStandalone(proc.version());
  }

  /**
   * Whether the version is standalone. False for version 0, which a rank has before its first
   * start.
   */
  public boolean isStandalone(int number) {
    return versions.all().stream()
        .filter(version -> version.number() == number)
        .anyMatch(version -> version.spec().isStandalone());
  }
}
