package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.runtime.storage.JarCache;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** The uploaded jars of one run of a host, which copies those that it lacks from the others. */
record SimulatedJars(World world, Host host) implements JarCache {

  private static final Duration COPYING = Duration.ofMillis(50);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Takes a jar from a user, and has the hosts in reach copy it if they have room. */
  Future<Void> upload(String jar) {
    return add(jar)
        .onSuccess(
            added -> others().stream().filter(this::reaches).forEach(other -> other.jars.add(jar)));
  }

  /** Fetches the missing jars among these entries. */
  Future<Void> provide(List<String> classPath) {
    return Future.all(
            classPath.stream().filter(InternalNames::isUploadedJar).map(this::provide).toList())
        .mapEmpty();
  }

  private Future<Void> provide(String jar) {
    if (has(jar)) {
      return Future.succeededFuture();
    }
    List<Host> others = others();
    if (others.stream().anyMatch(other -> reaches(other) && other.jars.has(jar))) {
      return host.jvm.delay(COPYING).compose(copied -> add(jar));
    }
    return host.jvm
        .delay(others.stream().allMatch(this::reaches) ? COPYING : TIMEOUT)
        .compose(asked -> Future.failedFuture(ErrorCode.NOT_FOUND.because("no host has " + jar)));
  }

  @Override
  public Future<Path> obtain(String jar, Path backup) {
    return (host.machine.disk.exists(backup) ? add(jar) : provide(jar)).map(Path.of("/cache", jar));
  }

  @Override
  public void retain(Set<String> jars) {}

  private boolean has(String jar) {
    return host.machine.jars.contains(jar);
  }

  private Future<Void> add(String jar) {
    if (!has(jar) && !host.machine.disk.hasRoomForJars()) {
      return Future.failedFuture(SimulatedDisk.NO_SPACE);
    }
    host.machine.jars.add(jar);
    return Future.succeededFuture();
  }

  private List<Host> others() {
    return world.hosts().stream()
        .filter(other -> other != host && host.member.isPresent(other.member.localNode()))
        .toList();
  }

  private boolean reaches(Host other) {
    return other.jvm.isResponsive()
        && world.network.passesMessages(host.machine, other.machine)
        && world.network.passesMessages(other.machine, host.machine);
  }
}
