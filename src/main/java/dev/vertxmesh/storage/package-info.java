/**
 * What a host stores. Each host has a replica of every resident mesh, from which it repairs the
 * registry; persistent meshes are also in its state directory.
 */
package dev.vertxmesh.storage;
