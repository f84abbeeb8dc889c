/**
 * Internal: drain steps of both runtimes. The Java agent links them to the application's own Netty,
 * 4.1 or 4.2.
 */
package dev.vertxmesh.service.serving.netty;
