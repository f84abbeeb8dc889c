/**
 * Internal: what replicas record about their traffic, and the pure decisions that are made from it:
 * whether a release is worse than the one before it, and whether a replica is still healthy.
 */
package dev.vertxmesh.verdict;
