/**
 * Observes deployments, routes, messages and exceptions. These classes are linked to the
 * application's own Vert.x, so they use only what 4.5 and 5 have in common.
 *
 * <p><b>Not API</b>: it may change with any version.
 */
package dev.vertxmesh.javaagent.vertx;
