package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.StoreValues.SlotCounter;
import dev.muster.crdt.StoreValues.SlotSet;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Settled;
import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import dev.muster.crdt.replication.Handles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Changes as a stream, which its reader pulls one by one. */
class ChangesTest {
    private static final ActorTestKit KIT = ActorTestKit.create();
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final Node node = new Node(1);
    private final SlotCounter clicks =
            new SlotCounter(node.store.counter(Handles.counter("clicks")), node.store, node.watching);
    private final SlotSet<String> tags =
            new SlotSet<>(node.store.slot(new Key("tags", Key.Type.SET)), Element.strings(), node.store, node.watching);

    /** A node that is level with the others, and catches up if it is or never. */
    private static final class Node implements Watching.Replication {
        final Store store;
        final Watching watching = new Watching(Runnable::run, this);
        volatile boolean isClosed;

        Node(long uid) {
            store = new Store(uid, new HybridClock(60_000), () -> 0);
            store.settled(new Settled(new TreeSet<>()));
        }

        @Override
        public CompletionStage<Void> refresh(int shard, dev.muster.crdt.Level level, Duration timeout) {
            throw new AssertionError("not used here");
        }

        @Override
        public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
            return store.missing(token).equals(SessionToken.NONE)
                    ? CompletableFuture.completedFuture(null)
                    : CompletableFuture.failedFuture(new NotCaughtUp(0, 1, true));
        }

        @Override
        public SessionToken token(Slot slot) {
            return store.token(slot);
        }

        @Override
        public boolean isClosed() {
            return isClosed;
        }
    }

    @AfterAll
    static void terminate() {
        KIT.shutdownTestKit();
    }

    private static <T> SinkQueueWithCancel<T> run(Source<T, NotUsed> source) {
        return source.runWith(Sink.<T>queue(1).withAttributes(Attributes.inputBuffer(1, 1)), KIT.system());
    }

    private static <T> Optional<T> next(SinkQueueWithCancel<T> queue) throws Exception {
        return queue.pull().toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private static <V> Change<V> first(Replicated<V> handle) throws Exception {
        SinkQueueWithCancel<Change<V>> queue = run(handle.changes());
        Change<V> first = next(queue).orElseThrow();
        queue.cancel();
        return first;
    }

    @Test
    void the_value_comes_first_and_a_slow_reader_gets_few_values_of_which_the_last_is_the_newest() throws Exception {
        clicks.add(5);
        SinkQueueWithCancel<Change<Long>> queue = run(clicks.changes());
        assertThat(next(queue).orElseThrow().value()).isEqualTo(5);

        List<Long> values = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            clicks.increment();
        }
        while (!values.contains(10_005L)) {
            values.add(next(queue).orElseThrow().value());
        }

        assertThat(values).isSorted().hasSizeLessThan(5);
    }

    @Test
    void a_stream_ends_when_its_node_closes_and_one_that_begins_later_is_empty() throws Exception {
        SinkQueueWithCancel<Change<Set<String>>> queue = run(tags.changes());
        assertThat(next(queue).orElseThrow().value()).isEmpty();

        node.isClosed = true;
        node.store.signalAll();

        assertThat(next(queue)).isEmpty();
        assertThat(next(run(tags.changes()))).isEmpty();
    }

    @Test
    void who_goes_on_from_a_token_gets_nothing_until_there_is_something_newer() throws Exception {
        tags.add("red");
        tags.add("blue");
        SessionToken last = SessionToken.parse(first(tags).token().toString());
        for (String other : List.of("a", "b", "c")) {
            sameShard(other).increment();
        }

        SinkQueueWithCancel<Change<Set<String>>> queue = run(tags.changes(last, TIMEOUT));
        CompletableFuture<Optional<Change<Set<String>>>> next = queue.pull().toCompletableFuture();
        assertThat(next(run(clicks.changes())))
                .as("another stream that began later")
                .isPresent();
        assertThat(next).isNotDone();
        tags.remove("red");

        assertThat(next)
                .succeedsWithin(TIMEOUT)
                .satisfies(change -> assertThat(change.orElseThrow().value()).containsExactly("blue"));
        assertThat(next(run(tags.changes(last, TIMEOUT))).orElseThrow().value())
                .as("what changed while nobody looked")
                .containsExactly("blue");
    }

    /** Another key that shares the context of the set. */
    private SlotCounter sameShard(String prefix) {
        int number = 0;
        while (new Key(prefix + number, Key.Type.COUNTER).shard() != tags.slot().shard()) {
            number++;
        }
        return new SlotCounter(node.store.counter(Handles.counter(prefix + number)), node.store, node.watching);
    }

    @Test
    void a_stream_that_goes_on_from_what_this_node_will_never_have_fails() throws Exception {
        Node other = new Node(2);
        SlotCounter there =
                new SlotCounter(other.store.counter(Handles.counter("clicks")), other.store, other.watching);
        there.add(1);

        assertThat(run(clicks.changes(first(there).token(), TIMEOUT)).pull())
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withCauseInstanceOf(NotCaughtUp.class)
                .withMessageContaining("lost");
    }

    @Test
    void a_value_that_its_reader_cannot_decode_fails_the_stream_and_names_the_key() {
        tags.add("red");
        Element<String> broken = new Element<>(String::getBytes, bytes -> {
            throw new IllegalArgumentException("on purpose");
        });
        SlotSet<String> reader = new SlotSet<>(tags.slot(), broken, node.store, node.watching);

        assertThat(run(reader.changes()).pull())
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withMessageContaining("[tags]");
    }
}
