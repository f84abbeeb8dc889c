/**
 * Internal: the operations on a service. The HTTP API, the event bus and the library forward to
 * them.
 *
 * <p>A service is one stored record, the specification of its proc mesh. Nothing here keeps state.
 */
package dev.vertxmesh.service;
