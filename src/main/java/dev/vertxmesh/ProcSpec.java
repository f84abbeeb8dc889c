package dev.vertxmesh;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Restart;
import java.util.List;
import java.util.Optional;

/**
 * Which procs to start: {@code ProcSpec.named("workers").perHost(Extent.of("procs", 2))}. One on
 * each host unless given.
 */
public final class ProcSpec extends MeshSpec<ProcSpec> {

  private ProcSpec(String name) {
    super(MeshKind.PROCS, name);
  }

  /** A mesh of that name, which no other mesh of the cluster may have. */
  public static ProcSpec named(String name) {
    return new ProcSpec(name);
  }

  /** The procs on each host, as a shape. */
  public ProcSpec perHost(Extent shape) {
    extent = shape;
    return this;
  }

  /** Spreads this number of procs over the hosts, instead of {@link #perHost}. */
  public ProcSpec replicas(int count) {
    replicas = Optional.of(count);
    return this;
  }

  /** Names of class-path entries in the hosts' configuration, added to the hosts' class path. */
  public ProcSpec classPath(String... entries) {
    classPath = List.of(entries);
    return this;
  }

  /** The name of an entry of JVM options in the hosts' own configuration. */
  public ProcSpec jvmOptions(String entry) {
    jvmOptions = entry;
    return this;
  }

  /** A setting of the procs: {@code setting("mesh.hang-timeout", "2s")}. */
  public ProcSpec setting(String setting, String value) {
    settings.put(setting, value);
    return this;
  }

  /**
   * Which procs are started again after they have ended; none unless given. A proc is started on
   * its host, or on another one if that is gone.
   */
  public ProcSpec restart(Restart policy) {
    restart = Optional.of(policy);
    return this;
  }

  /**
   * Replaces the procs of a lost host after about 20 seconds, without waiting for their lease. In
   * return, a host kills them when it has not reached a majority for {@code mesh.quorum.timeout}.
   * For {@link #resident() resident} meshes with a {@link #restart restart policy}.
   */
  public ProcSpec fastFailover() {
    fastFailover = Optional.of(true);
    return this;
  }

  @Override
  ProcSpec self() {
    return this;
  }
}
