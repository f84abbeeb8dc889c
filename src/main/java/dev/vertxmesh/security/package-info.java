/** Internal: the keys by which nodes know each other, and who may connect. */
package dev.vertxmesh.security;
