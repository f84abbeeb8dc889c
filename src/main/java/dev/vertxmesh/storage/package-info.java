/**
 * Internal: what a host stores. Each host has a replica of every resident mesh; persistent meshes
 * are also in its state directory. The registry shows what the replicas hold.
 *
 * <ol>
 *   <li>A write succeeds once a majority of the replicas has it.
 *   <li>A host catches up from a majority before it answers whether a name exists.
 *   <li>A new voter list is settled once a majority of it has caught up from the old one.
 *   <li>A controller overwrites a change that it has refused.
 *   <li>A successor has a majority store its term and refuse lower ones, and reads from these.
 * </ol>
 *
 * <p>These rules assume truthful disks. If an outdated one has taken over, the lineage of the
 * records shows it: the state with the later confirmed commands is reinstated, and one that has
 * diverged is kept.
 */
package dev.vertxmesh.storage;
