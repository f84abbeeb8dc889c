/**
 * Internal: the {@code mesh} command. {@link dev.vertxmesh.cli.Main} has the table of its commands.
 * {@code up}, {@code run} and {@code demo} start nodes; all others are clients of a host's HTTP
 * API.
 */
package dev.vertxmesh.cli;
