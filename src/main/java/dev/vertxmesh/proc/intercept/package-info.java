/**
 * The wrappers through which actors use Vert.x. They report exceptions that Vert.x would swallow,
 * and track each actor's consumers and servers, so that these can be probed and drained.
 *
 * <p><b>Not API</b>: it may change with any version.
 */
package dev.vertxmesh.proc.intercept;
