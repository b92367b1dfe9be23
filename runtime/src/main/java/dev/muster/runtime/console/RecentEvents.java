package dev.muster.runtime.console;

import dev.muster.runtime.timeline.Event;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The end of the timeline.
 *
 * @param events the last {@value #MOST_EVENTS}, the oldest first
 * @param withheld how many of those are left out, as the application has recorded them
 */
record RecentEvents(List<Line> events, int withheld) {
    static final int MOST_EVENTS = 40;

    private static final String ADDRESS = "[\\w.:\\[\\]%-]+:\\d+";

    /** An application may use the same kinds, so an event counts as the node's own only if it has the node's words, too. */
    private static final Map<String, Pattern> OWN = Map.of(
            "member",
            Pattern.compile(ADDRESS
                    + " (joined|up|unreachable|reachable|leaving|downed|removed|suspected|trusted|link down|link up)"),
            "shard",
            Pattern.compile("this node hosts \\d+ shards of \\S+, before \\d+"),
            "downing",
            Pattern.compile(ADDRESS + " downed .*\\. It reached \\d+ of \\d+ members\\."));

    /** @param at in milliseconds since 1970 */
    record Line(long at, String text, boolean own) {}

    static RecentEvents of(List<Event> all) {
        return new RecentEvents(
                all.subList(Math.max(0, all.size() - MOST_EVENTS), all.size()).stream()
                        .map(event -> new Line(event.at().toEpochMilli(), Part.clipped(event.text()), isOwn(event)))
                        .toList(),
                0);
    }

    private static boolean isOwn(Event event) {
        Pattern words = OWN.get(event.kind());
        return words != null && words.matcher(event.text()).matches();
    }

    RecentEvents withoutUserData() {
        List<Line> own = events.stream().filter(Line::own).toList();
        return new RecentEvents(own, withheld + events.size() - own.size());
    }
}
