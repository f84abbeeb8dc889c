/** Internal: finds the meshes that have lost their owner, and frees their names. */
package dev.vertxmesh.runtime.orphan;
