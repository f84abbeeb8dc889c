package dev.vertxmesh.host.notification;

import static dev.vertxmesh.host.notification.ChatText.quote;

import dev.vertxmesh.host.notification.Change.Event;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.MeshState.BeforeUpdateRun;
import dev.vertxmesh.protocol.MeshState.VersionSummary;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The last reported state of a service.
 *
 * @param versions the last settled outcome of each version
 * @param since the time of the last reported deployment, rollback or recovery; earlier crashes are
 *     ignored
 * @param alarm present from a crash loop or an unhealthy replica until the recovery
 * @param beforeUpdate the last run of before-update that was seen
 */
record ReportedService(
    List<Outcome> versions, Instant since, Optional<Alarm> alarm, Optional<Long> beforeUpdate) {

  private static final int MIN_LOOP_CRASHES = 3;

  /**
   * The period in which repeated crashes count as a crash loop. It covers three turns of the
   * longest back-off.
   */
  private static final Duration CRASH_WINDOW = Duration.ofMinutes(3);

  private static final Duration RECOVERY = Duration.ofSeconds(10);

  /**
   * How long a service must stay healthy to count as recovered after a crash loop or a failover.
   * Restarts back off for up to a minute, and a new controller has to judge the health again.
   */
  private static final Duration SLOW_RECOVERY = Duration.ofMinutes(1);

  private static final String CURRENT = "current";
  private static final String REPLACED = "replaced";
  private static final String ROLLED_BACK = "rolled back";
  private static final String FAILED = "failed";

  record Outcome(int version, String outcome) {}

  /**
   * The problems that were reported.
   *
   * @param takeovers the service's failover count when a problem was last seen
   * @param quietSince since when all replicas have been ready and healthy
   */
  record Alarm(List<Event> events, long takeovers, Optional<Instant> quietSince) {}

  /**
   * Compares a service with what was reported about it.
   *
   * @param watchedSince if nothing was reported, versions older than this are assumed to be known
   */
  static Step<ReportedService> compare(
      Optional<ReportedService> before, ServiceState service, Instant watchedSince, Instant now) {
    List<Change> changes = new ArrayList<>();
    ReportedService after =
        before
            .orElseGet(() -> initialState(service, watchedSince))
            .compareVersions(service, now, changes)
            .compareBeforeUpdate(service, changes)
            .compareHealth(service, now, changes);
    return new Step<>(after, changes);
  }

  private static ReportedService initialState(ServiceState service, Instant watchedSince) {
    List<Outcome> old =
        service.versions().stream()
            .filter(version -> version.createdAt().isBefore(watchedSince))
            .map(version -> new Outcome(version.number(), version.outcome()))
            .toList();
    Optional<Long> run =
        old.isEmpty() ? Optional.empty() : service.beforeUpdate().map(BeforeUpdateRun::run);
    return new ReportedService(old, watchedSince, Optional.empty(), run);
  }

  private ReportedService compareBeforeUpdate(ServiceState service, List<Change> changes) {
    Optional<BeforeUpdateRun> run =
        service.beforeUpdate().filter(one -> !beforeUpdate.equals(Optional.of(one.run())));
    run.flatMap(BeforeUpdateRun::failure)
        .map(cause -> quote(service.name()) + " was not updated:" + service.details(cause))
        .ifPresent(
            text ->
                changes.add(
                    new Change(
                        Event.BEFORE_UPDATE_FAILED, Map.of("service", service.name()), text)));
    return new ReportedService(
        versions, since, alarm, run.map(BeforeUpdateRun::run).or(() -> beforeUpdate));
  }

  private ReportedService compareVersions(ServiceState service, Instant now, List<Change> changes) {
    List<Outcome> outcomes = new ArrayList<>();
    for (VersionSummary version : service.versions()) {
      String before =
          versions.stream()
              .filter(known -> known.version == version.number())
              .map(Outcome::outcome)
              .findFirst()
              .orElse("");
      String after = isSettled(service, version, before) ? version.outcome() : before;
      outcomes.add(new Outcome(version.number(), after));
      // A replaced version becomes current again only by the rollback of a later one.
      if (!after.equals(before) && (!before.equals(REPLACED) || after.equals(FAILED))) {
        announce(service, version).ifPresent(changes::add);
      }
    }
    return new ReportedService(outcomes, changes.isEmpty() ? since : now, alarm, beforeUpdate);
  }

  /**
   * Whether a version's outcome is ready to be reported. The first version is listed as current
   * before it has started, and a rollback is listed as soon as it begins.
   */
  private static boolean isSettled(ServiceState service, VersionSummary version, String before) {
    return switch (version.outcome()) {
      case CURRENT -> version.number() > 1 || !before.isEmpty() || service.hasStarted();
      case ROLLED_BACK -> service.procs().roll().isEmpty() || service.target() > version.number();
      case REPLACED, FAILED -> true;
      default -> false;
    };
  }

  private static Optional<Change> announce(ServiceState service, VersionSummary version) {
    String name = quote(service.name());
    Map<String, Object> fields = Map.of("service", service.name(), "version", version.number());
    return switch (version.outcome()) {
      case CURRENT -> {
        String text = "Deployed %s, %s.".formatted(name, named(version));
        yield Optional.of(new Change(Event.DEPLOYED, fields, text));
      }
      case ROLLED_BACK -> {
        String restored =
            service.versions().stream()
                .filter(
                    other -> other.outcome().equals(CURRENT) && other.number() < version.number())
                .map(other -> " to " + named(other))
                .collect(Collectors.joining());
        String cause =
            version.cause().isBlank() ? ", on request." : ":" + service.details(version.cause());
        String beforeUpdateNote =
            service.beforeUpdate().filter(run -> run.failure().isEmpty()).isPresent()
                ? "\nBefore-update has run, and the rollback does not undo it."
                : "";
        String text =
            "Rolled back %s from %s%s%s%s"
                .formatted(name, named(version), restored, cause, beforeUpdateNote);
        yield Optional.of(new Change(Event.ROLLED_BACK, fields, text));
      }
      case FAILED -> {
        String cause =
            service.details(service.procs().roll().map(roll -> roll.message()).orElse(""));
        String text = "The update of %s to %s has halted:%s".formatted(name, named(version), cause);
        yield Optional.of(new Change(Event.HALTED, fields, text));
      }
      default -> Optional.empty();
    };
  }

  private static String named(VersionSummary version) {
    String jar = version.description().replaceAll("@\\p{XDigit}+", "");
    return "version %s (%s)".formatted(version.number(), quote(jar));
  }

  private ReportedService compareHealth(ServiceState service, Instant now, List<Change> changes) {
    List<Event> raised = new ArrayList<>(alarm.map(Alarm::events).orElse(List.of()));
    String name = quote(service.name());
    Map<String, Object> fields = Map.of("service", service.name());
    if (!raised.contains(Event.CRASH_LOOP)) {
      Optional<MeshEvent> crash = crashLoop(service, now);
      if (crash.isPresent()) {
        raised.add(Event.CRASH_LOOP);
        String cause = service.details(crash.get().cause().message());
        changes.add(new Change(Event.CRASH_LOOP, fields, name + " is in a crash loop:" + cause));
      }
    }
    if (!raised.contains(Event.UNHEALTHY) && !service.unhealthy().isEmpty()) {
      raised.add(Event.UNHEALTHY);
      String reasons =
          service.unhealthy().stream()
              .map(one -> "replica %s: %s".formatted(one.ranks(), one.reason()))
              .collect(Collectors.joining("\n"));
      changes.add(
          new Change(Event.UNHEALTHY, fields, name + " is unhealthy:" + service.details(reasons)));
    }
    if (raised.isEmpty()) {
      return this;
    }
    long takeovers =
        service.unhealthy().isEmpty()
            ? alarm.map(Alarm::takeovers).orElse(service.takeovers())
            : service.takeovers();
    Optional<Instant> quiet = quietSince(service, now);
    Duration recoveryTime =
        raised.contains(Event.CRASH_LOOP) || takeovers != service.takeovers()
            ? SLOW_RECOVERY
            : RECOVERY;
    if (quiet.filter(start -> !now.isBefore(start.plus(recoveryTime))).isPresent()) {
      changes.add(new Change(Event.RECOVERED, fields, name + " has recovered."));
      return new ReportedService(versions, now, Optional.empty(), beforeUpdate);
    }
    return new ReportedService(
        versions, since, Optional.of(new Alarm(raised, takeovers, quiet)), beforeUpdate);
  }

  private Optional<Instant> quietSince(ServiceState service, Instant now) {
    if (!service.isReady() || !service.unhealthy().isEmpty()) {
      return Optional.empty();
    }
    return alarm
        .flatMap(Alarm::quietSince)
        .filter(start -> service.crashesAfter(start).stream().allMatch(List::isEmpty))
        .or(() -> Optional.of(now));
  }

  /**
   * The latest crash of a replica that keeps crashing. Crashes during an update are ignored,
   * because they lead to its rollback.
   */
  private Optional<MeshEvent> crashLoop(ServiceState service, Instant now) {
    if (service.isRolling()) {
      return Optional.empty();
    }
    Instant from = Collections.max(List.of(since, now.minus(CRASH_WINDOW)));
    return service.crashesAfter(from).stream()
        .flatMap(crashes -> crashes.stream().filter(one -> isRepeated(one, crashes)))
        .reduce((earlier, later) -> later.time().isAfter(earlier.time()) ? later : earlier);
  }

  private static boolean isRepeated(MeshEvent crash, List<MeshEvent> all) {
    return crash.ranks().stream()
        .anyMatch(
            rank ->
                all.stream().filter(one -> one.ranks().contains(rank)).count() >= MIN_LOOP_CRASHES);
  }
}
