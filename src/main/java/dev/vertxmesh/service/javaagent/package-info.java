/**
 * Internal: the Java agent of the standalone runtime. {@link
 * dev.vertxmesh.service.javaagent.JavaAgent} installs it; everything else runs inside the
 * application's JVM, in a class loader of its own, and uses no logger.
 */
package dev.vertxmesh.service.javaagent;
