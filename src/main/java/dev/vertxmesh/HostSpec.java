package dev.vertxmesh;

import dev.vertxmesh.model.MeshKind;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;

/** Selects running hosts for a host mesh: {@code HostSpec.of("alpha", "beta").named("farm")}. */
public final class HostSpec extends MeshSpec<HostSpec> {

  private HostSpec(String name, List<String> members, int count) {
    super(MeshKind.HOSTS, name);
    this.members = members;
    this.hosts = count;
  }

  /** Selects all hosts of the cluster. */
  public static HostSpec all() {
    return new HostSpec(generatedName(), List.of(), 0);
  }

  /**
   * Selects any {@code count} hosts.
   *
   * @throws IllegalArgumentException if {@code count} is below 1
   */
  public static HostSpec count(int count) {
    if (count < 1) {
      throw new IllegalArgumentException("asked for " + count + " hosts; the minimum is 1");
    }
    return new HostSpec(generatedName(), List.of(), count);
  }

  /** Selects the named hosts, in this order. */
  public static HostSpec of(String... names) {
    return new HostSpec(generatedName(), List.of(names), names.length);
  }

  /** Sets the name of the mesh; by default {@code hosts-} and a random number. */
  public HostSpec named(String name) {
    this.name = name;
    return this;
  }

  /**
   * Makes the mesh own its hosts. When it is stopped, or its controller is undeployed, they stop
   * their procs gracefully and shut down: {@code mesh up} exits, and an embedded host leaves its
   * application running. A host that does not confirm this is reported as failed, and delays no
   * other. A failover, or the loss of the owner, shuts no host down.
   */
  public HostSpec owned() {
    owned = true;
    return this;
  }

  @Override
  HostSpec self() {
    return this;
  }

  private static String generatedName() {
    int number = ThreadLocalRandom.current().nextInt();
    return String.format(Locale.ROOT, "hosts-%08x", number);
  }
}
