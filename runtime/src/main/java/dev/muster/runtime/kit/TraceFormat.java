package dev.muster.runtime.kit;

import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.membership.log.LogSanitizer;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.testkit.simulation.Trace;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * Formats a trace for people. In a failure report, a long trace is shortened to its faults, the entries around each
 * fault, and its end. Text from the application is escaped, so that it can neither forge a line nor break a diagram.
 */
public final class TraceFormat {
    /** A report shows a trace of up to this many entries whole. A longer one is cut to about this many. */
    private static final int MAX_ENTRIES = 120;

    private static final int ENTRIES_AROUND_FAULT = 6;
    private static final int ENTRIES_AT_END = 30;
    private static final int MAX_TEXT_LENGTH = 200;

    private TraceFormat() {}

    /** Returns the shortened trace as text, followed by its diagram. */
    static String toReport(Trace trace) {
        return toText(trace, MAX_ENTRIES) + "\n" + toMermaid(trace, MAX_ENTRIES);
    }

    /** Returns one line for each entry that the trace has kept. */
    public static String toText(Trace trace) {
        return toText(trace, Integer.MAX_VALUE);
    }

    private static String toText(Trace trace, int maxEntries) {
        StringBuilder text = new StringBuilder();
        forEachShown(
                trace,
                maxEntries,
                entry -> text.append(toLine(entry)).append('\n'),
                omitted -> text.append("               ... ")
                        .append(omitted)
                        .append(" steps omitted; see ApplicationKit.trace()\n"));
        return text.toString();
    }

    /** Returns a Mermaid sequence diagram of the entries that the trace has kept. */
    public static String toMermaid(Trace trace) {
        return toMermaid(trace, Integer.MAX_VALUE);
    }

    private static String toMermaid(Trace trace, int maxEntries) {
        Map<String, String> aliases = new LinkedHashMap<>(Map.of(Trace.TEST, "p0"));
        Function<String, String> aliasOf = name -> {
            aliases.putIfAbsent(name, "p" + aliases.size());
            return aliases.get(name);
        };
        StringBuilder steps = new StringBuilder();
        forEachShown(
                trace,
                maxEntries,
                entry -> {
                    String from = aliasOf.apply(entry.from());
                    String to = aliasOf.apply(entry.to());
                    String start = switch (entry.kind()) {
                        case REQUEST -> from + "->>" + to + ": ";
                        case REPLY -> from + "-->>" + to + ": ";
                        case NOTE -> "Note over " + from + ": ";
                        case FAULT -> "Note over " + from + ": FAULT ";
                    };
                    steps.append("    ")
                            .append(start)
                            .append(escapeForMermaid(textOf(entry)))
                            .append('\n');
                },
                omitted -> steps.append("    Note over p0: ").append(omitted).append(" steps omitted\n"));
        StringBuilder diagram = new StringBuilder("sequenceDiagram\n");
        aliases.forEach((name, alias) -> diagram.append("    participant ")
                .append(alias)
                .append(" as ")
                .append(escapeForMermaid(sanitize(name)))
                .append('\n'));
        return diagram.append(steps).toString();
    }

    /** Describes the first entry in which two runs of one seed differ, as the end of a sentence. */
    static String firstDifference(Trace first, Trace second) {
        List<Trace.Entry> left = first.entries();
        List<Trace.Entry> right = second.entries();
        for (int index = 0; index < Math.min(left.size(), right.size()); index++) {
            if (!toLine(left.get(index)).equals(toLine(right.get(index)))) {
                return ". The runs first differ at:\n" + toLine(left.get(index)) + "\n" + toLine(right.get(index));
            }
        }
        return ".";
    }

    private static void forEachShown(
            Trace trace, int maxEntries, Consumer<Trace.Entry> onEntry, LongConsumer onOmitted) {
        List<Trace.Entry> entries = ConsumerTraceFilter.apply(trace.entries());
        BitSet shown = new BitSet();
        shown.set(entries.size() <= maxEntries ? 0 : entries.size() - ENTRIES_AT_END, entries.size());
        for (int index = 0;
                entries.size() > maxEntries && index < entries.size() && shown.cardinality() < maxEntries;
                index++) {
            if (entries.get(index).kind() == Trace.Kind.FAULT) {
                shown.set(
                        Math.max(0, index - ENTRIES_AROUND_FAULT),
                        Math.min(entries.size(), index + ENTRIES_AROUND_FAULT + 1));
            }
        }
        long omitted = trace.droppedCount();
        for (int index = 0; index < entries.size(); index++) {
            if (!shown.get(index)) {
                omitted++;
                continue;
            }
            if (omitted > 0) {
                onOmitted.accept(omitted);
                omitted = 0;
            }
            onEntry.accept(entries.get(index));
        }
    }

    private static String toLine(Trace.Entry entry) {
        String time = String.format(Locale.ROOT, "%11.3f s  ", (double) entry.timeNanos() / 1e9);
        String from = sanitize(entry.from());
        return time
                + switch (entry.kind()) {
                    case REQUEST -> from + " -> " + sanitize(entry.to()) + ": " + textOf(entry);
                    case REPLY -> sanitize(entry.to()) + " <- " + from + ": " + textOf(entry);
                    case NOTE -> from + " " + textOf(entry);
                    case FAULT -> "FAULT at " + from + ": " + textOf(entry);
                };
    }

    private static String textOf(Trace.Entry entry) {
        try {
            return sanitize(entry.text().get());
        } catch (RuntimeException | Error thrown) { // Decoding and toString() run the application's code.
            return "(cannot be shown: " + thrown.getClass().getSimpleName() + ")";
        }
    }

    private static String sanitize(String text) {
        return LogSanitizer.sanitize(
                Unicode.abbreviate(text.replace(TopicEntity.TYPE_NAME + " [", "topic ["), MAX_TEXT_LENGTH));
    }

    /** Writes every character that could be Mermaid or HTML syntax as an entity code. */
    private static String escapeForMermaid(String text) {
        StringBuilder escaped = new StringBuilder();
        text.codePoints().forEach(character -> {
            if (Character.isLetterOrDigit(character) || " []().,=_-/".indexOf(character) >= 0) {
                escaped.appendCodePoint(character);
            } else {
                escaped.append('#').append(character).append(';');
            }
        });
        return escaped.toString();
    }
}
