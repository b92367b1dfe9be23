package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Update;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;

/**
 * Publishes numbered messages to topics, both directly and through an entity's handler, and checks that this node's
 * subscribers get each publisher's messages once and in order, or else a gap. Runs in a node's JVM.
 */
final class SteadyTopics {
    private static final List<String> TOPICS = SteadyWorker.names("topic-", 4);
    private static final String THROUGH_HANDLER = " through a handler";
    private static final Set<Announcement> FAILED = ConcurrentHashMap.newKeySet();

    /**
     * A message on a topic.
     *
     * @param previous the number of the publisher's latest earlier message that is certain to have been published
     */
    record Message(String publisher, long number, long previous, long sentNanos) {}

    /**
     * A broken promise of a topic.
     *
     * @param missing a handler's message that was skipped without a gap, if that is the violation. It is permitted if
     *     a node has died, or if the handler has learned that the message was not published.
     */
    public record Violation(String description, Announcement missing) implements Serializable {}

    /** Identifies a message that a handler publishes. */
    public record Announcement(String topic, String publisher, long number) implements Serializable {}

    /** Publishes to the topic whose name is its id. */
    static final class Announcer extends Entity<Announcer> {
        record Announce(Message message) implements Request<Announcer, Void> {}

        Announcer() {
            on(Announce.class, announce -> {
                Message message = announce.message();
                Announcement announcement = new Announcement(id(), message.publisher(), message.number());
                var unused = topic(id(), Message.class).publish(message).whenComplete((done, failure) -> {
                    if (failure != null) {
                        FAILED.add(announcement);
                    }
                });
                return done();
            });
        }
    }

    private record Source(String topic, String publisher) {}

    private final Node node;
    private final String name;

    /** Confined to the publishing thread. */
    private final Map<String, Long> acceptedByTopic = new HashMap<>();

    private final Map<Source, Message> latest = new HashMap<>();
    private final Set<Source> afterGap = new HashSet<>();
    private final List<Violation> violations = new ArrayList<>();

    SteadyTopics(Node node, String name) {
        this.node = node;
        this.name = name;
        for (String topic : TOPICS) {
            var unused = node.topic(topic, Message.class)
                    .forEach(update -> onUpdate(topic, update))
                    .whenComplete((done, failure) -> report("the subscription to " + topic + " ended: " + failure));
        }
    }

    /** Publishes one message, and waits until it has been accepted or has failed. */
    void publish(long number) {
        String topic = TOPICS.get((int) (number % TOPICS.size()));
        Message message = new Message(name, number, acceptedByTopic.getOrDefault(topic, 0L), System.nanoTime());
        boolean isAccepted = node.topic(topic, Message.class)
                .publish(message)
                .handle((done, failure) -> failure == null)
                .toCompletableFuture()
                .join();
        if (isAccepted) {
            acceptedByTopic.put(topic, number);
        }
    }

    /** Has a handler publish to every topic. The numbers must be consecutive. */
    void announce(long number) {
        Message message = new Message(name + THROUGH_HANDLER, number, number - 1, System.nanoTime());
        TOPICS.forEach(topic -> node.entity(Announcer.class, topic).tell(new Announcer.Announce(message)));
    }

    private synchronized void onUpdate(String topic, Update<Message> update) {
        if (!(update instanceof Update.Item<Message> item)) {
            latest.keySet().stream()
                    .filter(source -> source.topic().equals(topic))
                    .forEach(afterGap::add);
            return;
        }
        Message message = item.value();
        Source source = new Source(topic, message.publisher());
        Message before = latest.put(source, message);
        boolean hasHadGap = afterGap.remove(source);
        if (before != null && message.number() <= before.number()) {
            report(source + " delivered " + message.number() + " after " + before.number());
        } else if (before != null && message.previous() > before.number() && !hasHadGap) {
            String description = source + " skipped from " + before.number() + " to " + message.number();
            if (message.publisher().endsWith(THROUGH_HANDLER)) {
                LongStream.range(before.number() + 1, message.number())
                        .mapToObj(number -> new Announcement(topic, message.publisher(), number))
                        .forEach(missing -> violations.add(new Violation(description, missing)));
            } else {
                report(description);
            }
        }
    }

    private synchronized void report(String description) {
        violations.add(new Violation(description, null));
    }

    /** Returns the sources of the marked worker from which no message that was sent after the mark has arrived. */
    synchronized List<String> findSilent(SteadyWorker.Mark mark) {
        List<String> silent = new ArrayList<>();
        for (String topic : TOPICS) {
            for (String publisher : List.of(mark.worker(), mark.worker() + THROUGH_HANDLER)) {
                Message message = latest.get(new Source(topic, publisher));
                if (message == null || message.sentNanos() - mark.atNanos() < 0) {
                    silent.add(publisher + " on " + topic);
                }
            }
        }
        return silent;
    }

    /** Returns the messages whose publication has failed in a handler on this node. */
    static Set<Announcement> failedAnnouncements() {
        return Set.copyOf(FAILED);
    }

    synchronized List<Violation> takeViolations() {
        List<Violation> taken = List.copyOf(violations);
        violations.clear();
        return taken;
    }
}
