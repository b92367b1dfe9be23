package dev.muster.runtime.console;

import dev.muster.runtime.feature.ConsoleSection;
import dev.muster.runtime.timeline.Event;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The most recent events of the node's timeline, as the console shows them.
 *
 * @param events the last {@value #MAX_EVENTS} events, oldest first
 * @param withheld how many of those are hidden because the application recorded them, so that they may contain user
 *     data
 */
record RecentEvents(List<EventLine> events, int withheld) {
    static final int MAX_EVENTS = 40;

    private static final String ADDRESS = "[\\w.:\\[\\]%-]+:\\d+";

    /**
     * An application may record events of the same kinds, so an event counts as built in only if its text also matches.
     */
    private static final Map<String, Pattern> BUILT_IN_PATTERN_BY_KIND = Map.of(
            "member",
            Pattern.compile(ADDRESS
                    + " (joined|up|unreachable|reachable|leaving|downed|removed|suspected|trusted|link down|link up)"),
            "shard",
            Pattern.compile("this node hosts \\d+ shards of \\S+, before \\d+"),
            "downing",
            Pattern.compile(ADDRESS + " downed .*\\. It reached \\d+ of \\d+ members\\."));

    /**
     * One event.
     *
     * @param at when it was recorded, in epoch milliseconds
     * @param own whether Muster recorded it, as opposed to the application
     */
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
