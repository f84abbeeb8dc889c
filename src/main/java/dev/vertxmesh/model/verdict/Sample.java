package dev.vertxmesh.model.verdict;

import java.util.List;
import java.util.Optional;

/**
 * A snapshot of one replica's health and traffic.
 *
 * @param replica names the instance
 * @param addresses the addresses of the cluster's event bus that it consumes
 * @param unhealthy why its health path fails
 * @param heap the share of its heap that is in use after a collection
 * @param blockedMillis for how long an event loop has been held
 * @param totals its traffic since its start; absent if it was not requested
 */
public record Sample(
    String replica,
    List<Integer> ports,
    List<String> addresses,
    Optional<String> unhealthy,
    double heap,
    long blockedMillis,
    Optional<Evidence> totals) {}
