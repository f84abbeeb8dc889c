/**
 * What both runtimes do inside the JVM that serves: port bookings, the health verdict, traffic
 * counters and thread dumps. The Java agent loads these classes, so they use neither a library nor
 * a logger.
 *
 * <p><b>Not API</b>: it may change with any version.
 */
package dev.vertxmesh.serving;
