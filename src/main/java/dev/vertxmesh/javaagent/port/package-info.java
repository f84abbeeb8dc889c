/**
 * The application's listening sockets: shared with other replicas, held back until it is ready, and
 * withdrawn when it stops.
 *
 * <p><b>Not API</b>: it may change with any version.
 */
package dev.vertxmesh.javaagent.port;
