/**
 * Stores that decide which JVMs of an application may run its singletons and spread verticles, so
 * that any one survivor is enough. See {@link dev.vertxmesh.arbiter.Arbiter}.
 */
package dev.vertxmesh.arbiter;
