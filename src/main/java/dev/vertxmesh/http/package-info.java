/**
 * The HTTP API and the dashboard; {@code openapi.json} is the contract. Memory is bounded whatever
 * clients do.
 *
 * <p>Internal, except for {@link dev.vertxmesh.http.MeshRouter} and its options. That class puts
 * the routes together for an application, and {@code ApiServer} does for a host.
 */
package dev.vertxmesh.http;
