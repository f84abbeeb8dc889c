/** The state directory of a host, and writes to it that survive a crash or a power loss. */
package dev.vertxmesh.storage;
