/** Internal: converts the arguments, results and exceptions of typed calls to and from JSON. */
package dev.vertxmesh.application.client.typed;
