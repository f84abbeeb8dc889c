/**
 * Internal: the replicated storage of hosts. Each host has a replica of every resident mesh;
 * persistent meshes are also in its state directory. The registry mirrors the replicas.
 *
 * <ol>
 *   <li>A write succeeds once a majority of the replicas has it.
 *   <li>A host catches up from a majority before it answers whether a name exists.
 *   <li>A new voter list is settled once a majority of it has caught up from the old one.
 *   <li>A controller overwrites a change that it has refused.
 *   <li>A controller that takes over has a majority store its term and refuse lower terms, and then
 *       reads from that majority.
 * </ol>
 *
 * <p>These rules assume that no disk goes back to an earlier state. If a host with an outdated disk
 * has taken over, the command history (lineage) of the records reveals that. The state with the
 * later confirmed commands is then reinstated, and a state that has diverged is kept as a copy.
 */
package dev.vertxmesh.runtime.storage;
