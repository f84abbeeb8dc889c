/**
 * Internal: observes deployments, routes, messages and exceptions. These classes are linked to the
 * application's own Vert.x, so they use only what 4.5 and 5 have in common.
 */
package dev.vertxmesh.service.javaagent.vertx;
