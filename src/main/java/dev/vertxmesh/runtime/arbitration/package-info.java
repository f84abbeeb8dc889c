/**
 * The quorum of an application that has an arbiter: the record, the rules by which each JVM edits
 * it, and the tenure that follows from it. The architecture page has the safety argument.
 *
 * <p><b>Not API</b>: it may change with any version.
 */
package dev.vertxmesh.runtime.arbitration;
