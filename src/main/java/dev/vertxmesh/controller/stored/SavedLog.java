package dev.vertxmesh.controller.stored;

import dev.vertxmesh.model.MeshEvent;
import java.util.List;

/**
 * The events that a successor goes on with.
 *
 * @param ends of ranks that do not run
 * @param past in brief
 * @param sequence the number of the last notice
 */
public record SavedLog(List<MeshEvent> ends, List<MeshEvent> past, long sequence) {}
