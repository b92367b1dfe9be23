package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.StoreBackedValues.SlotCounter;
import dev.muster.crdt.StoreBackedValues.SlotSet;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.KeySlot;
import dev.muster.crdt.keyspace.SettledReplicas;
import dev.muster.crdt.replication.Handles;
import dev.muster.membership.threads.NodeThreads;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the stream of changes with a consumer that pulls one element at a time. */
@Tag("real-time")
@Tag("extended")
class ChangesStageTest {
    private static final ActorTestKit KIT = ActorTestKit.create();
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final Node node = new Node(1);
    private final SlotCounter clicks =
            new SlotCounter(node.store.counterSlot(Handles.counter("clicks")), node.store, node.handleContext);
    private final SlotSet<String> tags = new SlotSet<>(
            node.store.slot(new Key("tags", Key.Type.SET)), Element.strings(), node.store, node.handleContext);

    /**
     * A node without a replicator. A catch-up succeeds immediately if the node has the token's writes, and fails
     * otherwise.
     */
    private static final class Node implements HandleContext.Replication {
        final CrdtStore store;
        final HandleContext handleContext =
                new HandleContext(Runnable::run, NodeThreads.standalone("test")::delayed, this);
        volatile boolean isClosed;

        Node(long uid) {
            store = new CrdtStore(uid, new HybridClock(60_000), () -> 0);
            store.setSettledReplicas(new SettledReplicas(new TreeSet<>()));
        }

        @Override
        public CompletionStage<Void> syncShard(int shard, dev.muster.crdt.Level level, Duration timeout) {
            throw new AssertionError("not used here");
        }

        @Override
        public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
            return store.missingPartOf(token).equals(SessionToken.NONE)
                    ? CompletableFuture.completedFuture(null)
                    : CompletableFuture.failedFuture(new NotCaughtUp(0, 1, true));
        }

        @Override
        public SessionToken createToken(KeySlot slot) {
            return store.createToken(slot);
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
    void the_current_value_comes_first_and_a_slow_reader_skips_to_the_newest() throws Exception {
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
    void a_stream_completes_when_its_node_closes_and_is_empty_if_started_later() throws Exception {
        SinkQueueWithCancel<Change<Set<String>>> queue = run(tags.changes());
        assertThat(next(queue).orElseThrow().value()).isEmpty();

        node.isClosed = true;
        node.store.signalAllListeners();

        assertThat(next(queue)).isEmpty();
        assertThat(next(run(tags.changes()))).isEmpty();
    }

    @Test
    void a_stream_resumed_from_a_token_emits_only_newer_values() throws Exception {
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

    /** Returns a counter in the same shard as the set, so that both share a causal context. */
    private SlotCounter sameShard(String prefix) {
        int number = 0;
        while (new Key(prefix + number, Key.Type.COUNTER).shard() != tags.slot().shardNumber()) {
            number++;
        }
        return new SlotCounter(
                node.store.counterSlot(Handles.counter(prefix + number)), node.store, node.handleContext);
    }

    @Test
    void a_stream_resumed_from_a_token_with_lost_writes_fails() throws Exception {
        Node other = new Node(2);
        SlotCounter there =
                new SlotCounter(other.store.counterSlot(Handles.counter("clicks")), other.store, other.handleContext);
        there.add(1);

        assertThat(run(clicks.changes(first(there).token(), TIMEOUT)).pull())
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withCauseInstanceOf(NotCaughtUp.class)
                .withMessageContaining("lost");
    }

    @Test
    void an_undecodable_value_fails_the_stream_with_an_error_that_names_the_key() {
        tags.add("red");
        Element<String> broken = new Element<>(String::getBytes, bytes -> {
            throw new IllegalArgumentException("on purpose");
        });
        SlotSet<String> reader = new SlotSet<>(tags.slot(), broken, node.store, node.handleContext);

        assertThat(run(reader.changes()).pull())
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withMessageContaining("[tags]");
    }
}
