/**
 * A proc's side of casts and asks: the links from senders, routing to actors, and inbox limits.
 *
 * <p><b>Not API</b>: it may change with any version.
 */
package dev.vertxmesh.proc.delivery;
