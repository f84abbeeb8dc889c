/** Internal: connects the durable names of an application with their stores and the other JVMs. */
package dev.vertxmesh.application.durable;
