/**
 * Internal: the wrappers through which actors use Vert.x. They report exceptions that Vert.x would
 * swallow, and track each actor's consumers and servers, so that these can be probed and drained.
 */
package dev.vertxmesh.proc.intercept;
