/**
 * Internal: the options of a service, their validation, and the definition that stores their
 * values. The messages of {@link dev.vertxmesh.protocol} carry them.
 */
package dev.vertxmesh.protocol.service;
