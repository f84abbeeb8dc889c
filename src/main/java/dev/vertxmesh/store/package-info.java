/**
 * The state of durable entities, and the stores that keep it. {@link
 * dev.vertxmesh.store.StoreSession} is not API.
 */
package dev.vertxmesh.store;
