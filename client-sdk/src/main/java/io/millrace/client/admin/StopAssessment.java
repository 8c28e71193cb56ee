package io.millrace.client.admin;

import java.util.List;

/**
 * Whether every shard, including the metadata, keeps a caught-up majority without a broker.
 *
 * @param obstacles sorted by shard; empty if the broker can stop
 */
public record StopAssessment(int broker, boolean canStop, List<Obstacle> obstacles) {
    public StopAssessment {
        obstacles = List.copyOf(obstacles);
    }

    /** A shard that would lose its majority, or whose state is unknown. */
    public record Obstacle(int shard, String reason) {}
}
