/**
 * Internal: samples the replicas of a service, and acts on the decisions of {@code verdict}: the
 * trial during an update, the watch after it, and liveness at all times. The same samples fill the
 * traffic history.
 */
package dev.vertxmesh.controller.health;
