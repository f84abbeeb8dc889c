/**
 * Internal: carries plain event-bus messages, ports and connections from an instance to its
 * successor in the same JVM, and the messages also to another JVM.
 */
package dev.vertxmesh.proc.restart;
