/**
 * Internal: the lifecycle of an actor instance, and the handover of its inbox to its successor. The
 * proc agent and the simulation both run these classes.
 */
package dev.vertxmesh.proc.lifecycle;
