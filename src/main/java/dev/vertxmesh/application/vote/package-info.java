/**
 * Internal: how the JVM of an application gets its quorum.
 *
 * <p>{@code Votes} assembles an {@code ApplicationVote}, which gives the rules of {@code quorum}
 * the evidence that replaces a disk, or an {@code Arbitration}, which follows an arbiter. A {@code
 * RolloutVote} joins the two while a rolling update adds or removes the arbiter.
 */
package dev.vertxmesh.application.vote;
