/** Internal: the keys for mutual TLS between nodes, and the check of a local peer's user. */
package dev.vertxmesh.runtime.security;
