package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;

/** The dependencies of a controller's parts: the view of the mesh, and the listeners. */
public record MeshParts(
    MeshView mesh,
    PlanLoop loop,
    MeshLifecycle lifecycle,
    EventPublisher publisher,
    RankEvents events) {}
