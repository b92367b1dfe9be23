package dev.muster.runtime.kit;

import dev.muster.sharding.testkit.simulation.Trace;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Hides the bookkeeping of the internal entities that run consumers. Their faults, and the messages that they exchange
 * with the application's entities, remain under the consumer's name.
 */
final class ConsumerTraceFilter {
    /** Matches the label of a share or a forwarder, whose id begins with the name of its consumer. */
    private static final Pattern INTERNAL_LABEL =
            Pattern.compile("muster-(?:consumer|forwarder) \\[([^|\\]]*)[^\\]]*\\]");

    private static final String CONSUMER_LABEL = "consumer [$1]";

    private ConsumerTraceFilter() {}

    static List<Trace.Entry> apply(List<Trace.Entry> entries) {
        return entries.stream()
                .filter(entry -> !isBookkeeping(entry))
                .map(entry -> new Trace.Entry(
                        entry.timeNanos(),
                        entry.kind(),
                        rename(entry.from()),
                        rename(entry.to()),
                        () -> rename(entry.text().get())))
                .toList();
    }

    private static boolean isBookkeeping(Trace.Entry entry) {
        return switch (entry.kind()) {
            case REQUEST -> INTERNAL_LABEL.matcher(entry.to()).lookingAt();
            case REPLY, NOTE -> INTERNAL_LABEL.matcher(entry.from()).lookingAt();
            case FAULT -> false;
        };
    }

    private static String rename(String text) {
        return INTERNAL_LABEL.matcher(text).replaceAll(CONSUMER_LABEL);
    }
}
