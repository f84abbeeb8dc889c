package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;

/** What a part of a controller gets: the view of its mesh, and those who listen to it. */
public record MeshParts(
    MeshView mesh,
    PlanLoop loop,
    MeshLifecycle lifecycle,
    EventPublisher publisher,
    RankEvents events) {}
