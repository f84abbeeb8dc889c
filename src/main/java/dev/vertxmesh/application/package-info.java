/**
 * Internal: assembles the agents, controllers and vote that run verticles in an application's own
 * JVM.
 */
package dev.vertxmesh.application;
