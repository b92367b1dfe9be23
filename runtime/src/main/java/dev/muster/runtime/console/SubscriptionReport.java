package dev.muster.runtime.console;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.feature.ConsoleSection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of the whole cluster, summed from the rows of its members.
 *
 * @param subscribers by kind
 * @param gaps by reason, since each member started
 * @param sources the {@value #MAX_SOURCES} sources with the most subscribers, failing ones first
 * @param missing the members that did not report, so that the totals may be too low
 */
record SubscriptionReport(
        Map<String, Long> subscribers,
        Map<String, Long> gaps,
        long failedPolls,
        List<Source> sources,
        List<String> missing)
        implements ConsoleSection {
    static final int MAX_SOURCES = 8;

    /**
     * One entity or topic. All queries that are watched on an entity count as one source.
     *
     * @param id the entity's id or the topic's name; null for clients without the token
     * @param failure why a member's latest poll failed; empty if none did, and for clients without the token
     */
    record Source(String kind, String type, @Nullable String id, long subscribers, boolean isFailing, String failure) {
        Source plus(Source other) {
            return new Source(
                    kind,
                    type,
                    id,
                    subscribers + other.subscribers,
                    isFailing || other.isFailing,
                    isFailing ? failure : other.failure);
        }
    }

    static SubscriptionReport of(JsonNode response) {
        Map<String, Long> subscribers = new TreeMap<>();
        Map<String, Long> gaps = new TreeMap<>();
        long failedPolls = 0;
        Map<List<String>, Source> sources = new LinkedHashMap<>();
        for (JsonNode row : response.path("rows")) {
            if (row.has("id")) {
                Source source = toSource(row);
                sources.merge(
                        List.of(source.kind(), source.type(), row.path("id").asText()), source, Source::plus);
            } else {
                addCounts(row.path("subscribers"), subscribers);
                addCounts(row.path("gaps"), gaps);
                failedPolls += row.path("failedPolls").asLong();
            }
        }
        List<Source> notable = sources.values().stream()
                .sorted(Comparator.comparing(Source::isFailing)
                        .thenComparingLong(Source::subscribers)
                        .reversed())
                .limit(MAX_SOURCES)
                .toList();
        return new SubscriptionReport(
                subscribers,
                gaps,
                failedPolls,
                notable,
                response.path("missing").findValuesAsText("member"));
    }

    private static Source toSource(JsonNode row) {
        String failure = row.path("failure").asText();
        return new Source(
                row.path("kind").asText(),
                row.path("type").asText(),
                ConsoleSection.truncate(row.path("id").asText()),
                row.path("subscribers").asLong(),
                !failure.isEmpty(),
                ConsoleSection.truncate(failure));
    }

    private static void addCounts(JsonNode counts, Map<String, Long> totals) {
        counts.properties()
                .forEach(count -> totals.merge(count.getKey(), count.getValue().asLong(), Long::sum));
    }

    @Override
    public ConsoleSection withoutUserData() {
        List<Source> anonymous = sources.stream()
                .map(source ->
                        new Source(source.kind(), source.type(), null, source.subscribers(), source.isFailing(), ""))
                .toList();
        return new SubscriptionReport(subscribers, gaps, failedPolls, anonymous, missing);
    }
}
