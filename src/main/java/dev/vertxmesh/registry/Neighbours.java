package dev.vertxmesh.registry;

import java.util.List;

/**
 * The other nodes of the cluster, as the quorum of an application sees them.
 *
 * @param strangers those that are not known to take part in the quorum
 * @param terminated those that are proved to have terminated
 * @param mayBeSplit whether JVMs of the application may run outside of this cluster
 */
public record Neighbours(
    List<String> all, List<String> strangers, List<String> terminated, boolean mayBeSplit) {}
