package dev.muster.runtime.console;

import dev.muster.runtime.timeline.Event;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The end of the timeline.
 *
 * @param events the last {@value #MAX_EVENTS}, the oldest first
 * @param withheld how many of those are left out, as the application has recorded them
 */
record RecentEvents(List<EventLine> events, int withheld) {
    static final int MAX_EVENTS = 40;

    private static final String ADDRESS = "[\\w.:\\[\\]%-]+:\\d+";

    /** An application may use the same kinds, so an event counts as the node's own only if it has the node's words, too. */
    private static final Map<String, Pattern> BUILT_IN_PATTERN_BY_KIND = Map.of(
            "member",
            Pattern.compile(ADDRESS
                    + " (joined|up|unreachable|reachable|leaving|downed|removed|suspected|trusted|link down|link up)"),
            "shard",
            Pattern.compile("this node hosts \\d+ shards of \\S+, before \\d+"),
            "downing",
            Pattern.compile(ADDRESS + " downed .*\\. It reached \\d+ of \\d+ members\\."));

    /** @param at in milliseconds since 1970 */
    record EventLine(long at, String text, boolean own) {}

    static RecentEvents of(List<Event> allEvents) {
        return new RecentEvents(
                allEvents.subList(Math.max(0, allEvents.size() - MAX_EVENTS), allEvents.size()).stream()
                        .map(event -> new EventLine(
                                event.at().toEpochMilli(),
                                ConsoleSection.truncate(event.text()),
                                isBuiltInEvent(event)))
                        .toList(),
                0);
    }

    private static boolean isBuiltInEvent(Event event) {
        Pattern pattern = BUILT_IN_PATTERN_BY_KIND.get(event.kind());
        return pattern != null && pattern.matcher(event.text()).matches();
    }

    RecentEvents withoutUserData() {
        List<EventLine> own = events.stream().filter(EventLine::own).toList();
        return new RecentEvents(own, withheld + events.size() - own.size());
    }
}
