/**
 * Internal: the way from a caller to a mesh, behind the handles and proxies of the API. It refers
 * to none of those.
 */
package dev.vertxmesh.application.client;
