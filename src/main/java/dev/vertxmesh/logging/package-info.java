/** Internal: how this JVM logs. */
package dev.vertxmesh.logging;
