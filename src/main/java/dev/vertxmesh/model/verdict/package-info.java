/**
 * Internal: the traffic statistics of replicas, and the pure decisions based on them: whether a
 * release is worse than the one before it, and whether a replica is still healthy.
 */
package dev.vertxmesh.model.verdict;
