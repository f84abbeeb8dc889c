/**
 * Internal, except for the names of its two verticles. Spawns a mesh or takes it over, and wires
 * the parts of its controller.
 */
package dev.vertxmesh.controller;
