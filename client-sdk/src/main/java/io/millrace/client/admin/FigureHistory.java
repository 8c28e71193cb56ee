package io.millrace.client.admin;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * A broker's metrics for the last hour. Immutable.
 *
 * @param broker the broker's id
 * @param newest the time of the latest sample, or {@link Instant#EPOCH} if there is none
 * @param step the sampling interval
 */
public record FigureHistory(int broker, Instant newest, Duration step, List<Series> series) {
    public FigureHistory {
        series = List.copyOf(series);
    }

    /**
     * The samples of one metric.
     *
     * @param figure the metric name, including its unit, such as {@code group.lag.records}
     * @param of the topic, group or queue; empty for broker metrics
     * @param values the samples, oldest first; NaN if unknown
     */
    public record Series(String figure, String of, List<Double> values) {
        public Series {
            values = List.copyOf(values);
        }
    }
}
