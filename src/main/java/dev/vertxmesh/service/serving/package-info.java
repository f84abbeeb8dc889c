/**
 * Internal: the code that both runtimes use inside a replica's JVM: port bookings, the health
 * verdict, recording evidence, watching event loops and the heap, and thread dumps. The Java agent
 * loads these classes, so they use no logger, and no library but HdrHistogram.
 */
package dev.vertxmesh.service.serving;
