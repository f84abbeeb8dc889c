/**
 * Internal: the sender's side of casts and asks: routing, batching, ordering and flow control.
 * Unless a method says otherwise, everything here runs on the event loop of the event bus.
 */
package dev.vertxmesh.application.client.messaging;
