package dev.muster.runtime.generator.live;

import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.Topic;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** What is known about one topic. The test publishes 1, 2, 3 and so on, and a {@link Ledger} its negated stamps. */
final class TopicHistory {
    final Topic<Integer> topic;
    final NavigableSet<Integer> accepted = new TreeSet<>();

    /** The message that the first subscriber to reach each position has received there. */
    final Map<FeedPosition, Integer> messages = new HashMap<>();

    int lastPublished;

    TopicHistory(Topic<Integer> topic) {
        this.topic = topic;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A message that is not accepted may be lost.
    void publishNext() {
        int message = ++lastPublished;
        topic.publish(message).thenRun(() -> accepted.add(message));
    }
}
