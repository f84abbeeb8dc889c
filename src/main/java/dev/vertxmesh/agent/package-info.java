/** Internal: the former names of what copies of {@code logback.xml} refer to. */
package dev.vertxmesh.agent;
