package dev.muster.runtime.api;

import java.util.Map;

/**
 * A snapshot of the metrics of a node's HTTP API.
 *
 * @param callsByResult the number of responses for {@code ok} and for each problem type, such as {@code key_reused}
 */
public record ApiMetrics(Map<String, Long> callsByResult, int requestsInProgress) {
    public static ApiMetrics of(ApiHandler handler) {
        return handler.dispatcher().metrics();
    }

    /** Returns the metrics of a node that has no API. */
    public static ApiMetrics none() {
        return new ApiMetrics(new ApiCounters().callsByResult(), 0);
    }
}
