/**
 * The proc agent, one for each JVM that runs actors. It deploys and stops actors for controllers,
 * and reports each change of their state. When the lease of a mesh expires, its actors stop; a proc
 * that a host has started also exits when that host is gone.
 *
 * <p><b>Not API</b>, except for {@link dev.vertxmesh.proc.ProcAgent}: it may change with any
 * version.
 */
package dev.vertxmesh.proc;
