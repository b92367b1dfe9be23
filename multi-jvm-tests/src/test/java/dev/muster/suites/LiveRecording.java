package dev.muster.suites;

import java.io.Serializable;
import java.util.List;

/**
 * What the {@link LiveClient} of one JVM has sent and received.
 *
 * @param writes the keys of the acknowledged writes
 * @param publishes the keys of the acknowledged messages
 * @param failures what ended a subscription
 */
record LiveRecording(
        List<Entry> watch,
        List<Entry> events,
        List<Entry> topic,
        List<Entry> writes,
        List<Entry> publishes,
        List<String> failures)
        implements Serializable {
    enum Kind {
        VALUE,
        STARTED,
        GAP
    }

    /**
     * One element of a subscription, or one acknowledgment.
     *
     * @param value a total, a key of the form {@code sender/number}, or the reason for a gap
     * @param position the position in the feed, or empty if there is none
     * @param nanos the time in the recording JVM
     */
    record Entry(Kind kind, String value, String position, long nanos) implements Serializable {
        String sender() {
            return value.substring(0, value.indexOf('/'));
        }

        long number() {
            return Long.parseLong(value.substring(value.indexOf('/') + 1));
        }

        @Override
        public String toString() {
            return kind + " " + value + (position.isEmpty() ? "" : " at " + position);
        }
    }
}
