package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.suites.LiveRecording.Entry;
import dev.muster.suites.LiveRecording.Kind;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The guarantees of live updates, as checks of what one subscriber has received. */
final class LiveChecks {
    private LiveChecks() {}

    /** The totals never decrease, and the last one is final. */
    static void requireWatchEndsOn(String subscriber, List<Entry> watch, long finalTotal) {
        assertThat(watch.stream().map(entry -> Long.parseLong(entry.value())).toList())
                .as("the totals that %s watched", subscriber)
                .isSorted()
                .endsWith(finalTotal);
    }

    /** There is one event for each write, in its writer's order, and no gap. */
    static void requireEachEventOnce(String subscriber, List<Entry> events, List<Entry> writes, long finalTotal) {
        assertThat(events)
                .as("the events that %s followed", subscriber)
                .allMatch(event -> event.kind() == Kind.VALUE)
                .hasSize(Math.toIntExact(finalTotal));
        Map<String, Long> counts = new HashMap<>();
        for (Entry event : events) {
            assertThat(event.number())
                    .as("the number of %s, as followed by %s", event, subscriber)
                    .isEqualTo(counts.merge(event.sender(), 1L, Long::sum));
        }
        assertThat(writes)
                .as("acknowledged writes that %s missed", subscriber)
                .allMatch(write -> write.number() <= counts.getOrDefault(write.sender(), 0L));
    }

    /**
     * Each sender's messages arrive in order and at most once. Where an acknowledged one is missing, a gap lies between
     * the sender's messages before and after it; a gap elsewhere does not count.
     *
     * @return the number of acknowledged messages that are missing
     */
    static int requireLossesSignaled(String subscriber, List<Entry> topic, Collection<Entry> publishes) {
        Map<String, NavigableSet<Long>> acknowledged = new TreeMap<>();
        topic.stream()
                .filter(entry -> entry.kind() == Kind.VALUE)
                .forEach(message -> acknowledged.putIfAbsent(message.sender(), new TreeSet<>()));
        publishes.forEach(message -> acknowledged
                .computeIfAbsent(message.sender(), sender -> new TreeSet<>())
                .add(message.number()));
        return acknowledged.entrySet().stream()
                .mapToInt(sent -> requireLossesSignaled(subscriber, topic, sent.getKey(), sent.getValue()))
                .sum();
    }

    private static int requireLossesSignaled(
            String subscriber, List<Entry> topic, String sender, NavigableSet<Long> acknowledged) {
        int lost = 0;
        long previous = 0;
        boolean hasGap = false;
        for (Entry entry : topic) {
            hasGap |= entry.kind() == Kind.GAP;
            if (entry.kind() == Kind.VALUE && entry.sender().equals(sender)) {
                assertThat(entry.number())
                        .as("the order of %s on %s", entry, subscriber)
                        .isGreaterThan(previous);
                lost += countLost(
                        subscriber, sender, acknowledged.subSet(previous, false, entry.number(), false), hasGap);
                previous = entry.number();
                hasGap = false;
            }
        }
        return lost + countLost(subscriber, sender, acknowledged.tailSet(previous, false), hasGap);
    }

    private static int countLost(String subscriber, String sender, Collection<Long> missing, boolean hasGap) {
        if (!hasGap) {
            assertThat(missing)
                    .as("acknowledged messages of %s that %s missed without a gap", sender, subscriber)
                    .isEmpty();
        }
        return missing.size();
    }

    /** A position stands for the same item for all subscribers, so they agree on the order. */
    static void requireSameItemAtEachPosition(List<Entry> ofAllSubscribers) {
        Map<String, String> items = new HashMap<>();
        ofAllSubscribers.stream()
                .filter(entry -> entry.kind() == Kind.VALUE)
                .forEach(entry -> assertThat(entry.value())
                        .as("the item at %s", entry.position())
                        .isEqualTo(items.computeIfAbsent(entry.position(), position -> entry.value())));
    }
}
