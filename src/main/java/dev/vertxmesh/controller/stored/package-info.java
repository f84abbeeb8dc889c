/** Internal: the state that a controller stores for its successor, as values and as JSON. */
package dev.vertxmesh.controller.stored;
