/**
 * The Java agent of the standalone runtime. {@link dev.vertxmesh.javaagent.JavaAgent} installs it;
 * everything else runs inside the application's JVM, in a class loader of its own, and uses no
 * logger.
 *
 * <p><b>Not API</b>: it may change with any version.
 */
package dev.vertxmesh.javaagent;
