/** Internal: the events of a mesh: their log, and the notices to its owner and its subscribers. */
package dev.vertxmesh.controller.event;
