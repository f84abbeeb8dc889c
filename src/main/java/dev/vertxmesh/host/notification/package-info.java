/**
 * Internal: posts changes of state to a webhook.
 *
 * <p>Each host compares the services that it controls, and the membership, with what the cluster
 * has reported so far. That record is shared, and only the host that replaces it sends the changes,
 * so each is sent once, whichever host sees it first. The comparisons are pure functions.
 */
package dev.vertxmesh.host.notification;
