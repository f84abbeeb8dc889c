package dev.vertxmesh.controller;

import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.MeshRecord;

/** A mesh that has just been spawned. */
public record SpawnedMesh(MeshState state, MeshRecord record) {}
