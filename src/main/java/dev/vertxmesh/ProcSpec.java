package dev.vertxmesh;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Restart;
import java.util.List;
import java.util.Optional;

/**
 * Specifies a proc mesh: {@code ProcSpec.named("workers").perHost(Extent.of("procs", 2))}. By
 * default there is one proc on each host.
 */
public final class ProcSpec extends MeshSpec<ProcSpec> {

  private ProcSpec(String name) {
    super(MeshKind.PROCS, name);
  }

  /** Specifies a proc mesh under a name that is unique in the cluster. */
  public static ProcSpec named(String name) {
    return new ProcSpec(name);
  }

  /** Sets the extent of the procs on each host. */
  public ProcSpec perHost(Extent shape) {
    extent = shape;
    return this;
  }

  /** Spreads this number of procs over the hosts, instead of {@link #perHost}. */
  public ProcSpec replicas(int count) {
    replicas = Optional.of(count);
    return this;
  }

  /**
   * Adds the hosts' {@code mesh.host.classpath.<entry>} entries of these names to the class path.
   */
  public ProcSpec classPath(String... entries) {
    classPath = List.of(entries);
    return this;
  }

  /** Selects the hosts' {@code mesh.host.jvm-options.<entry>} entry of this name. */
  public ProcSpec jvmOptions(String entry) {
    jvmOptions = entry;
    return this;
  }

  /** Overrides a setting in the procs: {@code setting("mesh.hang-timeout", "2s")}. */
  public ProcSpec setting(String setting, String value) {
    settings.put(setting, value);
    return this;
  }

  /**
   * Sets the restart policy; by default nothing is restarted. A proc restarts on its host, or on
   * another if that one is lost.
   */
  public ProcSpec restart(Restart policy) {
    restart = Optional.of(policy);
    return this;
  }

  /**
   * Replaces the procs of a lost host as soon as it is fenced, without waiting for their lease. In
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
