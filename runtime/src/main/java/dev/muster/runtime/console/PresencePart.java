package dev.muster.runtime.console;

import dev.muster.crdt.Crdts;
import dev.muster.crdt.Presence;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Who is present, in the whole cluster.
 *
 * @param at when this was seen, in milliseconds since 1970
 * @param largest the {@value #MOST_TOPICS} topics with most sessions; none without the token
 */
record PresencePart(long at, int topics, long sessions, List<Topic> largest) implements Part {
    static final int MOST_TOPICS = 6;
    static final int MOST_KEYS = 5;

    /** To name any key of a topic, all its sessions are decoded. */
    static final int MOST_DECODED_SESSIONS = 500;

    /** @param keys the first {@value #MOST_KEYS}; none of a topic with more than {@value #MOST_DECODED_SESSIONS} sessions */
    record Topic(String name, int sessions, List<String> keys, boolean hasMoreKeys) {}

    static PresencePart of(Crdts crdts) {
        SortedMap<String, Integer> sessions = crdts.presenceTopics();
        return new PresencePart(
                System.currentTimeMillis(),
                sessions.size(),
                sessions.values().stream().mapToLong(Integer::longValue).sum(),
                sessions.entrySet().stream()
                        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                        .limit(MOST_TOPICS)
                        .map(topic -> topic(crdts, topic.getKey(), topic.getValue()))
                        .toList());
    }

    private static Topic topic(Crdts crdts, String name, int sessions) {
        if (sessions > MOST_DECODED_SESSIONS) {
            return new Topic(Part.clipped(name), sessions, List.of(), true);
        }
        List<String> keys = crdts.presence(name).list().stream()
                .map(Presence.Entry::key)
                .distinct()
                .toList();
        return new Topic(
                Part.clipped(name),
                sessions,
                keys.stream().limit(MOST_KEYS).map(Part::clipped).toList(),
                keys.size() > MOST_KEYS);
    }

    @Override
    public Part withoutUserData() {
        return new PresencePart(at, topics, sessions, List.of());
    }
}
