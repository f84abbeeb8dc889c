/**
 * A deterministic simulation of the shipped controller, host and quorum classes.
 *
 * <p>A {@code World} runs on one seeded queue with virtual time. Processes, the network, Hazelcast
 * and the proc agent are simulated. The controller is only used through its ports and messages, and
 * is judged by the instances that really run: see {@code Violation.Invariant}.
 */
package dev.vertxmesh.simulation;
