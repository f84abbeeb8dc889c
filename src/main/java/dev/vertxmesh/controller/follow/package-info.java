/**
 * Internal: moves actors to new procs when their procs are replaced. The controller of a proc mesh
 * publishes a listing of its procs, and the controllers of its actor meshes follow that listing and
 * report their progress.
 */
package dev.vertxmesh.controller.follow;
