/**
 * Internal: inspects, packs and unpacks an application's jars and archives, and finds the program
 * in them.
 */
package dev.vertxmesh.service.artifact;
