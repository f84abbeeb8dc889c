/**
 * Internal: counts and drains the connections of Netty servers. These classes are linked to the
 * application's own Netty, so they use only what 4.1 and 4.2 have in common.
 */
package dev.vertxmesh.service.javaagent.netty;
