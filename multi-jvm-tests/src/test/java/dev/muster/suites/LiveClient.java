package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.Topic;
import dev.muster.sharding.Update;
import dev.muster.suites.LiveRecording.Entry;
import dev.muster.suites.LiveRecording.Kind;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/** Subscribes to one {@link Score} and one topic, writes to both, and records all of it. Runs in a node's JVM. */
final class LiveClient {
    record Note(String key) {}

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static volatile LiveClient current;

    private final EntityRef<Score> score;
    private final Topic<Note> topic;
    private final Queue<Entry> watched = new ConcurrentLinkedQueue<>();
    private final Queue<Entry> events = new ConcurrentLinkedQueue<>();
    private final Queue<Entry> messages = new ConcurrentLinkedQueue<>();
    private final Queue<Entry> writes = new ConcurrentLinkedQueue<>();
    private final Queue<Entry> publishes = new ConcurrentLinkedQueue<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final Semaphore writePermit = new Semaphore(1, true);

    /** Counts the sending threads and the messages in flight. */
    private final AtomicInteger busy = new AtomicInteger();

    private volatile boolean isStopped;

    private LiveClient(EntityRef<Score> score, Topic<Note> topic) {
        this.score = score;
        this.topic = topic;
    }

    /** Subscribes after the given positions. An empty one means all events, or the messages from now. */
    static void subscribe(Node node, String scoreId, String topicName, String eventPosition, String topicPosition) {
        LiveClient client = new LiveClient(node.entity(Score.class, scoreId), node.topic(topicName, Note.class));
        client.record(client.score.watch(new Score.Get()), client.watched, total -> value(total.toString()));
        client.record(
                node.eventsOf(Score.class, scoreId)
                        .after(eventPosition.isEmpty() ? FeedPosition.START : FeedPosition.parse(eventPosition)),
                client.events,
                update -> entry(update, Score.Scored::key));
        client.record(
                topicPosition.isEmpty() ? client.topic : client.topic.after(FeedPosition.parse(topicPosition)),
                client.messages,
                update -> entry(update, Note::key));
        current = client;
    }

    static LiveClient current() {
        return current;
    }

    /** Publishes one message and waits until the topic has accepted it. */
    static void publish(Node node, String topicName, String key) {
        node.topic(topicName, Note.class)
                .publish(new Note(key))
                .toCompletableFuture()
                .join();
    }

    void startSending(String sender) {
        inBackground(() -> write(sender));
        inBackground(() -> publishSteadily(sender));
    }

    /** Returns once no write of this client is in flight. None starts until {@link #releaseWrites}. */
    void holdWrites() {
        writePermit.acquireUninterruptibly();
    }

    void releaseWrites() {
        writePermit.release();
    }

    void stopSending() {
        isStopped = true;
    }

    boolean isIdle() {
        return busy.get() == 0;
    }

    LiveRecording recording() {
        return new LiveRecording(
                List.copyOf(watched),
                List.copyOf(events),
                List.copyOf(messages),
                List.copyOf(writes),
                List.copyOf(publishes),
                List.copyOf(failures));
    }

    private void inBackground(Runnable task) {
        busy.incrementAndGet();
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } finally {
                busy.decrementAndGet();
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    /** Writes one number after the other, and repeats each until it is acknowledged. */
    private void write(String sender) {
        long number = 1;
        while (!isStopped) {
            String key = sender + "/" + number;
            writePermit.acquireUninterruptibly();
            try {
                if (score.once(key)
                        .ask(new Score.Add(sender, number))
                        .handle((total, failure) -> failure == null)
                        .toCompletableFuture()
                        .join()) {
                    writes.add(value(key));
                    number++;
                }
            } finally {
                writePermit.release();
            }
            LockSupport.parkNanos(INTERVAL_NANOS);
        }
    }

    /** Does not wait for acknowledgments, so that messages are in flight when a fault begins. */
    private void publishSteadily(String sender) {
        for (long number = 1; !isStopped; number++) {
            String key = sender + "/" + number;
            CompletableFuture<Void> accepted = topic.publish(new Note(key)).toCompletableFuture();
            busy.incrementAndGet();
            CompletableFuture<?> unused = accepted.whenComplete((nothing, failure) -> {
                if (failure == null) {
                    publishes.add(value(key));
                }
                busy.decrementAndGet();
            });
            LockSupport.parkNanos(INTERVAL_NANOS);
        }
    }

    private <T> void record(Flow.Publisher<T> publisher, Queue<Entry> entries, Function<T, Entry> toEntry) {
        publisher.subscribe(new Flow.Subscriber<T>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(T element) {
                entries.add(toEntry.apply(element));
            }

            @Override
            public void onError(Throwable failure) {
                failures.add(failure.toString());
            }

            @Override
            public void onComplete() {
                failures.add("completed");
            }
        });
    }

    private static Entry value(String value) {
        return new Entry(Kind.VALUE, value, "", System.nanoTime());
    }

    private static <T> Entry entry(Update<T> update, Function<T, String> toKey) {
        String position = update.position().toString();
        if (update instanceof Update.Item<T> item) {
            return new Entry(Kind.VALUE, toKey.apply(item.value()), position, System.nanoTime());
        }
        return update instanceof Update.Gap<T> gap
                ? new Entry(Kind.GAP, gap.reason().name(), position, System.nanoTime())
                : new Entry(Kind.STARTED, "", position, System.nanoTime());
    }
}
