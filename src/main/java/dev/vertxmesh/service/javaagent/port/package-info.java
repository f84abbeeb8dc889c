/**
 * Internal: the application's listening sockets: shared with other replicas, held back until it is
 * ready, and withdrawn when it stops.
 */
package dev.vertxmesh.service.javaagent.port;
