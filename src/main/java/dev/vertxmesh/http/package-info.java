/**
 * Internal: the HTTP API and the dashboard, served by hosts; {@code openapi.json} is the contract.
 * {@link dev.vertxmesh.http.ApiServer} puts the routes together. Memory is bounded whatever clients
 * do.
 */
package dev.vertxmesh.http;
