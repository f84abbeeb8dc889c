/**
 * Internal: the commands of a mesh, and the loop that runs the reconciler, stores its plans and
 * sends their steps.
 */
package dev.vertxmesh.controller.loop;
