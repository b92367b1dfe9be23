package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.http.EventSink;
import dev.muster.runtime.memory.HttpMemory;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Flow;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
@Tag("extended")
class EventWriterTest {
    private static final Duration NEVER = Duration.ofDays(1);
    private static final ServerSentEvent ONE = new ServerSentEvent(null, null, "1", null);

    private final NodeThreads threads = NodeThreads.standalone("test");
    private final MemoryBudget budget = new MemoryBudget(1 << 20);
    private final HttpMemory memory = HttpMemory.chargingTo(budget);
    private EventWriters writers = writersWith(NEVER);

    @AfterEach
    void stop() {
        writers.close();
        threads.close();
    }

    @Test
    void the_next_event_is_requested_only_when_the_connection_is_ready() {
        Peer peer = open();
        peer.isReady = false;
        peer.subscriber.onNext(ONE);
        assertThat(peer.calls).containsExactly("request 1");

        peer.becomeReady();

        peer.awaitCalls("request 1", "data: 1", "request 1");
    }

    @Test
    void the_last_event_is_written_before_the_response_ends() {
        Peer peer = open();
        peer.isReady = false;
        peer.subscriber.onNext(ONE);
        peer.subscriber.onComplete();

        peer.becomeReady();

        await().untilAsserted(() ->
                assertThat(peer.calls).containsExactlyInAnyOrder("request 1", "data: 1", "COMPLETED", "cancel"));
        assertThat(peer.calls).containsSubsequence("data: 1", "COMPLETED");
    }

    @Test
    void a_client_that_accepts_nothing_is_dropped_after_the_stall_timeout() {
        writers = writersWith(Duration.ofMillis(20));
        Peer peer = open();

        peer.isReady = false;
        peer.subscriber.onNext(ONE);

        await().untilAsserted(() -> assertThat(peer.calls).containsExactlyInAnyOrder("request 1", "STALLED", "cancel"));
    }

    @Test
    void an_abort_does_not_wait_for_a_stalled_client() {
        Peer peer = open();
        peer.isReady = false;

        writers.abort();

        await().untilAsserted(() -> assertThat(peer.calls).containsExactlyInAnyOrder("request 1", "ABORTED", "cancel"));
    }

    @Test
    void a_stream_that_opens_during_a_shutdown_ends_with_a_retry_time_and_never_subscribes() {
        writers.abort();
        Peer peer = new Peer();

        peer.writer.start(peer);

        assertThat(peer.writer.canceled()).succeedsWithin(Duration.ofMinutes(1));
        assertThat(peer.subscriber).isNull();
        assertThat(peer.calls.get(0)).contains("retry: ");
        assertThat(peer.calls).hasSize(2).endsWith("COMPLETED");
    }

    @Test
    void a_stop_in_the_middle_of_an_event_completes_it_first() {
        Peer peer = open();
        peer.isReadyAfterWrite = false;
        peer.subscriber.onNext(large(40_000));

        Object unused = writers.stop();
        peer.isReadyAfterWrite = true;
        peer.becomeReady();

        assertThat(peer.text.toString()).startsWith(large(40_000).toWireFormat() + ": this node is closing");
    }

    @Test
    void clients_of_the_same_event_share_one_charge_until_the_last_has_read_it() {
        ServerSentEvent event = large(6 << 20);
        List<Peer> peers = Stream.generate(this::open).limit(40).toList();
        for (Peer peer : peers) {
            peer.isReady = false;
            peer.subscriber.onNext(event);
        }
        long oneCopy = event.toWireFormat().length();
        assertThat(budget.usedBytes()).isEqualTo(oneCopy);

        peers.subList(1, 40).forEach(peer -> peer.writer.onDisconnected());
        assertThat(budget.usedBytes()).isEqualTo(oneCopy);
        peers.get(0).becomeReady();

        assertThat(peers.get(0).text.toString().length()).isEqualTo(oneCopy);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void different_events_beyond_the_ceiling_drop_the_client_that_has_not_read_for_longest() {
        Peer stalled = open();
        Peer reading = open();
        Peer last = open();
        reading.isReadyAfterWrite = false;
        reading.subscriber.onNext(large(12 << 20));
        stalled.isReady = false;
        stalled.subscriber.onNext(large(12 << 20));
        reading.becomeReady();

        last.isReady = false;
        last.subscriber.onNext(large(12 << 20));

        await().untilAsserted(() -> assertThat(stalled.calls).contains("STALLED", "cancel"));
    }

    @Test
    void sources_that_block_delay_no_other_stream_and_are_interrupted_by_an_abort() {
        CountDownLatch blocked = new CountDownLatch(20);
        CountDownLatch interrupted = new CountDownLatch(20);
        for (int index = 0; index < 20; index++) {
            new Peer().writer.start(subscriber -> {
                try {
                    blocked.countDown();
                    new CountDownLatch(1).await();
                } catch (InterruptedException e) {
                    interrupted.countDown();
                }
            });
        }
        await().until(() -> blocked.getCount() == 0);

        open().subscriber.onNext(ONE);
        writers.abort();

        await().until(() -> interrupted.getCount() == 0);
    }

    @Test
    void a_source_that_blocks_is_interrupted_and_canceled_after_its_client_has_gone() {
        CountDownLatch blocked = new CountDownLatch(1);
        Peer peer = new Peer();
        peer.writer.start(subscriber -> {
            subscriber.onSubscribe(peer);
            blocked.countDown();
            while (!Thread.currentThread().isInterrupted()) {
                LockSupport.park();
            }
        });
        await().until(() -> blocked.getCount() == 0);

        peer.writer.onDisconnected();

        peer.awaitCalls("cancel");
    }

    @Test
    void a_cancellation_is_not_interrupted() {
        CountDownLatch canceling = new CountDownLatch(1);
        CompletableFuture<Boolean> mayFinish = new CompletableFuture<>();
        CompletableFuture<Boolean> wasInterrupted = new CompletableFuture<>();
        Peer peer = open();
        peer.onCancel = () -> {
            canceling.countDown();
            mayFinish.join();
            wasInterrupted.complete(Thread.interrupted());
        };
        peer.writer.onDisconnected();
        await().until(() -> canceling.getCount() == 0);

        writers.abort();
        mayFinish.complete(true);

        assertThat(wasInterrupted.join()).isFalse();
    }

    @Test
    void a_subscription_that_arrives_after_a_disconnect_is_canceled() {
        Peer peer = new Peer();
        CompletableFuture<Flow.Subscriber<? super ServerSentEvent>> late = new CompletableFuture<>();
        peer.writer.start(late::complete);
        late.join();

        peer.writer.onDisconnected();
        late.join().onSubscribe(peer);

        peer.awaitCalls("cancel");
    }

    private EventWriters writersWith(Duration stallTimeout) {
        return new EventWriters(count -> NEVER, stallTimeout, () -> memory, threads);
    }

    private static ServerSentEvent large(int size) {
        return new ServerSentEvent(null, null, "x".repeat(size), null);
    }

    private Peer open() {
        Peer peer = new Peer();
        peer.writer.start(peer);
        peer.awaitCalls("request 1");
        return peer;
    }

    /** Records the calls to both sides of a stream. */
    private final class Peer implements EventSink, Flow.Publisher<ServerSentEvent>, Flow.Subscription {
        final List<String> calls = new CopyOnWriteArrayList<>();
        final StringWriter text = new StringWriter();
        final EventWriter writer = writers.create(this);
        volatile Flow.Subscriber<? super ServerSentEvent> subscriber;
        volatile Runnable onCancel = () -> {};
        volatile boolean isReady = true;
        volatile boolean isReadyAfterWrite = true;

        void becomeReady() {
            isReady = true;
            writer.drain();
        }

        void awaitCalls(String... expected) {
            await().pollInterval(Duration.ofMillis(2))
                    .untilAsserted(() -> assertThat(calls).containsExactly(expected));
        }

        @Override
        public boolean isReady() {
            return isReady;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            String part = new String(bytes, offset, length, UTF_8);
            text.append(part);
            calls.add(part.strip());
            isReady = isReadyAfterWrite;
        }

        @Override
        public void end(Ending ending) {
            calls.add(ending.name());
        }

        @Override
        public void subscribe(Flow.Subscriber<? super ServerSentEvent> newSubscriber) {
            subscriber = newSubscriber;
            newSubscriber.onSubscribe(this);
        }

        @Override
        public void request(long count) {
            calls.add("request " + count);
        }

        @Override
        public void cancel() {
            calls.add("cancel");
            onCancel.run();
        }
    }
}
