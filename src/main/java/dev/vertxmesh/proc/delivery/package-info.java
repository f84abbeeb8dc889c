/**
 * Internal: a proc's side of casts and asks: the links from senders, routing to actors, and inbox
 * limits.
 */
package dev.vertxmesh.proc.delivery;
