package dev.muster.runtime.console;

import dev.muster.crdt.Crdts;
import dev.muster.crdt.Presence;
import dev.muster.runtime.feature.ConsoleSection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * The console section about presence across the cluster.
 *
 * @param at when the data was captured, in epoch milliseconds
 * @param largest the {@value #MAX_TOPICS} topics with the most sessions; empty for clients without the token
 */
record PresenceSection(long at, int topics, long sessions, List<TopicSummary> largest) implements ConsoleSection {
    static final int MAX_TOPICS = 6;
    static final int MAX_KEYS = 5;

    /** Bounds the cost of a topic, because listing any of its keys requires decoding all its sessions. */
    static final int MAX_DECODED_SESSIONS = 500;

    /**
     * One presence topic.
     *
     * @param keys the first {@value #MAX_KEYS} keys; empty if the topic has more than {@value #MAX_DECODED_SESSIONS}
     *     sessions
     */
    record TopicSummary(String name, int sessions, List<String> keys, boolean hasMoreKeys) {}

    static PresenceSection capture(Crdts crdts) {
        SortedMap<String, Integer> sessions = crdts.presenceTopics();
        return new PresenceSection(
                System.currentTimeMillis(),
                sessions.size(),
                sessions.values().stream().mapToLong(Integer::longValue).sum(),
                sessions.entrySet().stream()
                        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                        .limit(MAX_TOPICS)
                        .map(topic -> summarizeTopic(crdts, topic.getKey(), topic.getValue()))
                        .toList());
    }

    private static TopicSummary summarizeTopic(Crdts crdts, String name, int sessions) {
        if (sessions > MAX_DECODED_SESSIONS) {
            return new TopicSummary(ConsoleSection.truncate(name), sessions, List.of(), true);
        }
        List<String> keys = crdts.presence(name).list().stream()
                .map(Presence.Entry::key)
                .distinct()
                .toList();
        return new TopicSummary(
                ConsoleSection.truncate(name),
                sessions,
                keys.stream().limit(MAX_KEYS).map(ConsoleSection::truncate).toList(),
                keys.size() > MAX_KEYS);
    }

    @Override
    public ConsoleSection withoutUserData() {
        return new PresenceSection(at, topics, sessions, List.of());
    }
}
