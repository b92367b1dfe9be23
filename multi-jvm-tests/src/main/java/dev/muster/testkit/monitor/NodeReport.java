package dev.muster.testkit.monitor;

import java.io.Serializable;

/** An event from a {@link NodeReporter} to the {@link ClusterMonitor}. Tests do not see these events. */
public sealed interface NodeReport extends Serializable {
    /** A batch of encoded {@link ActiveSpan}s. */
    @SuppressWarnings("ArrayRecordComponent") // A batch is read once, and never compared.
    record Spans(byte[] batch) implements NodeReport {}

    /** The first exception that the application has thrown in a JVM. */
    record Thrown(String subject, String stackTrace) implements NodeReport {}

    /** Follows everything that the node had to report when it received a request to flush. */
    record Flushed(long requestNanos) implements NodeReport {}
}
