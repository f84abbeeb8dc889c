package dev.vertxmesh.controller.stored;

import dev.vertxmesh.model.MeshEvent;
import java.util.List;

/**
 * The event log from which a successor continues.
 *
 * @param ends the terminations of the ranks that are down
 * @param past the earlier events, abbreviated
 * @param sequence the number of the last notice
 */
public record SavedLog(List<MeshEvent> ends, List<MeshEvent> past, long sequence) {}
