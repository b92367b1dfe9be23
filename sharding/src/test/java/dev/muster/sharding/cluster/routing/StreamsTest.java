package dev.muster.sharding.cluster.routing;

import static dev.muster.sharding.cluster.routing.LinkedNodes.asking;
import static dev.muster.sharding.cluster.routing.LinkedNodes.await;
import static dev.muster.sharding.cluster.routing.LinkedNodes.by;
import static dev.muster.sharding.cluster.routing.LinkedNodes.tell;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.NodeId;
import dev.muster.sharding.Counter;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.cluster.transport.OutboundStream;
import dev.muster.sharding.cluster.transport.OutboundStreams;
import dev.muster.sharding.cluster.transport.StreamItem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests outbound and inbound streams between two actor systems over Artery on TCP. */
@Timeout(180)
@Tag("slow")
@Tag("real-time")
class StreamsTest {
    private static final Duration LONG = Duration.ofMinutes(10);
    /** One window, and the message that was already encoded and waiting for credit. */
    private static final int MAX_SENT_BEFORE_PAUSE = 1024 + 1;

    /** Always released after each test, so that no inbound stream thread stays blocked. */
    private final CountDownLatch stalled = new CountDownLatch(1);

    private final LinkedNodes nodes = new LinkedNodes();
    private final LinkedNodes.LinkedNode left = nodes.left;
    private final LinkedNodes.LinkedNode right = nodes.right;

    /** Passes each request to a callback and collects the flush markers. */
    private record Taking(BiConsumer<Long, RequestDelivery> requests, Queue<Object> flushes)
            implements LinkedNodes.Taker {
        static Taking each(BiConsumer<Long, RequestDelivery> requests) {
            return new Taking(requests, new ConcurrentLinkedQueue<>());
        }

        @Override
        public void request(NodeId from, int shard, long epoch, RequestDelivery delivery) {
            requests.accept(by(delivery), delivery);
        }

        @Override
        public void flushed(NodeId from, int stream, StreamItem.FlushMarker flushMarker) {
            flushes.add(List.of(from, stream, flushMarker));
        }
    }

    @AfterEach
    void stop() {
        stalled.countDown();
        nodes.close();
    }

    @Test
    void what_one_sender_sends_to_an_entity_arrives_once_and_in_order() {
        Map<String, List<Long>> arrived = new ConcurrentHashMap<>();
        AtomicInteger count = new AtomicInteger();
        right.takes(Taking.each((by, delivery) -> {
            arrived.computeIfAbsent(delivery.entityId(), id -> new ArrayList<>())
                    .add(by);
            count.incrementAndGet();
        }));
        int each = 5_000;

        List<Thread> senders = IntStream.range(0, 8)
                .mapToObj(sender -> new Thread(() -> LongStream.rangeClosed(1, each)
                        .forEach(by -> await(() -> left.streamsTo(right).offer(1, 1, tell("counter-" + sender, by))))))
                .toList();
        senders.forEach(Thread::start);
        await(() -> count.get() >= 8 * each);

        List<Long> all = LongStream.rangeClosed(1, each).boxed().toList();
        assertThat(arrived)
                .hasSize(8)
                .allSatisfy((id, numbers) -> assertThat(numbers).isEqualTo(all));
        assertThat(count).hasValue(8 * each);
        assertThat(left.deadLetters).isEmpty();
        assertThat(right.deadLetters).isEmpty();
    }

    @Test
    void an_ask_is_answered_across_the_network() {
        right.takes(Taking.each((by, delivery) -> {
            if (by > 0) {
                delivery.replyTo().reply(Counter.Add.class, by + 1);
                delivery.replyTo().reply(Counter.Add.class, by + 2);
            } else {
                delivery.replyTo().fail(ReplyStatus.REJECTED, "by must not be 0");
            }
        }));
        PendingAsk<Long> good = left.ask("c1", LONG);
        PendingAsk<Long> bad = left.ask("c1", LONG);

        left.streamsTo(right).offer(1, 1, asking(good, 41));
        left.streamsTo(right).offer(1, 1, asking(bad, 0));

        assertThat(good).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(42L);
        assertThat(bad)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withCauseInstanceOf(RequestRejected.class)
                .withMessageContaining("by must not be 0");
        assertThat(AskRegistry.of(left.system).remoteAskCount()).isZero();
        assertThat(left.tallies.lateReplies.sum()).isZero();
        assertThat(left.deadLetters).isEmpty();
    }

    @Test
    void an_ask_that_cannot_run_yet_is_returned_to_the_sender() {
        right.takes(Taking.each((by, delivery) -> delivery.replyTo().requestRetry(delivery, "too early")));
        PendingAsk<Long> ask = left.ask("c1", LONG);
        RequestDelivery asked = asking(ask, 1);
        ask.setDelivery(asked);

        left.streamsTo(right).offer(1, 1, asked);

        await(() -> !left.sentAgain.isEmpty());
        assertThat(left.sentAgain).containsExactly(asked);
        assertThat(AskRegistry.of(left.system).remoteAskCount())
                .as("the node that refused it owes no answer")
                .isZero();
        assertThat(ask).isNotDone();
    }

    @Test
    void a_key_is_sent_with_its_request() {
        IdempotencyKey key = new IdempotencyKey("order-1", 17);
        right.takes(Taking.each(
                (by, delivery) -> delivery.replyTo().reply(Counter.Add.class, key.equals(delivery.key()) ? 1L : 0L)));
        PendingAsk<Long> known = left.ask("c1", LONG);
        RequestDelivery plain = asking(known, 1);

        left.streamsTo(right).offer(1, 1, new RequestDelivery(plain.entityType(), "c1", plain.request(), known, key));
        assertThat(known).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(1L);
    }

    @Test
    void a_fingerprint_reaches_the_owner_and_its_refusal_reaches_the_caller() {
        RequestFingerprint.Hash hash = new RequestFingerprint.Hash(1, 2);
        IdempotencyKey key = new IdempotencyKey(
                "order-1",
                17,
                new RequestFingerprint(hash, hash)
                        .withPrincipal(RequestFingerprint.hashPrincipal("ann"))
                        .withSeparateContext(-7));
        right.takes(Taking.each((by, delivery) ->
                delivery.replyTo().replyEncoded(FailureCodec.keyReused(String.valueOf(delivery.key())))));
        PendingAsk<Long> ask = left.ask("c1", LONG);
        RequestDelivery plain = asking(ask, 1);

        left.streamsTo(right).offer(1, 1, new RequestDelivery(plain.entityType(), "c1", plain.request(), ask, key));

        assertThat(ask)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .havingCause()
                .withMessage(key.toString())
                .matches(failure -> ((EntityException) failure).reason() == FailureReason.KEY_REUSED);
    }

    @Test
    void a_retried_request_follows_its_shard_and_its_timeout_reports_the_earlier_rejection() {
        PendingAsk<Long> ask = left.ask("c1", LONG);
        ask.setDelivery(asking(ask, 1));

        ask.fail(ReplyStatus.NOT_YET, "too early");
        await(() -> left.sentAgain.size() == 1);
        ask.fail(ReplyStatus.NOT_OWNER, "moved");
        await(() -> left.sentAgain.size() == 2);

        assertThat(ask).isNotDone();
        assertThat(ask.lastRejectionReason()).isEqualTo("too early");
        assertThat(ask.expire()).isTrue();
        assertThat(ask)
                .as("it may have been carried out now")
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withCauseInstanceOf(EntityFailed.class)
                .withMessageContaining("c1 timed out");
    }

    @Test
    void a_stalled_receiver_sees_no_more_than_the_window_and_gets_the_rest_later() {
        List<Long> arrived = new ArrayList<>();
        AtomicInteger count = new AtomicInteger();
        right.takes(Taking.each((by, delivery) -> {
            awaitOpen();
            arrived.add(by);
            count.incrementAndGet();
        }));
        int most = 5_000;

        LongStream.rangeClosed(1, most)
                .forEach(by -> assertThat(left.streamsTo(right).offer(1, 1, tell("c1", by)))
                        .isTrue());
        await(() -> left.tallies.creditProbes.sum() > 0);
        int waiting = left.streamsTo(right).streamForKey("c1".hashCode()).queuedCount();
        stalled.countDown();
        await(() -> count.get() == most);

        assertThat(waiting).isBetween(most - 1024, most - 256);
        assertThat(arrived).isEqualTo(LongStream.rangeClosed(1, most).boxed().toList());
        assertThat(left.deadLetters).isEmpty();
        assertThat(right.deadLetters).isEmpty();
    }

    @Test
    void a_full_stream_rejects_requests_but_accepts_flush_markers() {
        Taking taking = Taking.each((by, delivery) -> awaitOpen());
        right.takes(taking);
        OutboundStreams streams = left.streamsTo(right);
        int taken = 0;

        while (streams.offer(1, 1, tell("c1", 1))) {
            taken++;
        }
        streams.flush(new StreamItem.FlushMarker("Counter", 1, 1, 7));
        assertThat(taken).isBetween(OutboundStream.MAX_QUEUED, OutboundStream.MAX_QUEUED + 1024);
        assertThat(left.tallies.streamOverflows.sum()).isEqualTo(1);
        assertThat(streams.hasUnsentFlush("Counter", 1)).isTrue();
        assertThat(streams.hasUnsentFlush("Counter", 2)).isFalse();
        stalled.countDown();

        await(() -> taking.flushes().size() == OutboundStreams.PER_NODE);
        assertThat(streams.hasUnsentFlush("Counter", 1)).isFalse();
        assertThat(taking.flushes())
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, OutboundStreams.PER_NODE)
                        .<Object>mapToObj(
                                stream -> List.of(left.id(), stream, new StreamItem.FlushMarker("Counter", 1, 1, 7)))
                        .toList());
    }

    @Test
    void held_requests_and_replies_are_accepted_beyond_the_request_limit() {
        AtomicInteger count = new AtomicInteger();
        right.takes(Taking.each((by, delivery) -> {
            awaitOpen();
            count.incrementAndGet();
        }));
        OutboundStreams streams = left.streamsTo(right);
        int taken = 0;
        while (streams.offer(1, 1, tell("c1", 1))) {
            taken++;
        }

        int held = 500;
        IntStream.range(0, held).forEach(by -> streams.sendHeld(1, 1, tell("c1", by)));
        streams.streamForKey("c1".hashCode()).sendReply(1, EncodedReply.failure(ReplyStatus.REJECTED, "no"));
        stalled.countDown();

        int all = taken + held;
        await(() -> count.get() == all);
        assertThat(left.tallies.unsentReplies.sum()).isZero();
        assertThat(left.tallies.unsentRequests.sum()).isZero();
    }

    @Test
    void a_flush_marker_arrives_after_all_earlier_messages() {
        Map<Integer, Integer> behind = new ConcurrentHashMap<>();
        AtomicInteger count = new AtomicInteger();
        right.takes(new LinkedNodes.Taker() {
            @Override
            public void request(NodeId from, int shard, long epoch, RequestDelivery delivery) {
                count.incrementAndGet();
            }

            @Override
            public void flushed(NodeId from, int stream, StreamItem.FlushMarker flushMarker) {
                behind.put(stream, count.get());
            }
        });

        IntStream.range(0, 1_000).forEach(by -> left.streamsTo(right).offer(1, 1, tell("c1", by)));
        left.streamsTo(right).flush(new StreamItem.FlushMarker("Counter", 1, 1, 1));
        await(() -> behind.size() == OutboundStreams.PER_NODE);

        assertThat(behind).containsValue(1_000);
    }

    @Test
    void removing_a_node_fails_the_sent_asks_and_returns_the_queued_ones_in_order() {
        AtomicInteger answerable = new AtomicInteger();
        right.takes(Taking.each((by, delivery) -> {
            answerable.incrementAndGet();
            awaitOpen();
        }));
        NodeId gone = right.id();
        List<PendingAsk<Long>> asked = IntStream.range(0, 3_000)
                .mapToObj(by -> {
                    PendingAsk<Long> ask = left.ask("c1", LONG);
                    left.transport.streamsTo(gone).offer(1, 1, asking(ask, by));
                    return ask;
                })
                .toList();
        await(() -> left.tallies.creditProbes.sum() > 0);

        assertThat(left.transport.onNodeRemoved(gone)).succeedsWithin(1, TimeUnit.MINUTES);

        int sent = 3_000 - left.takenBack.size();
        assertThat(sent).isBetween(1, MAX_SENT_BEFORE_PAUSE);
        assertThat(asked.subList(0, sent))
                .allSatisfy(future -> assertThat(future)
                        .failsWithin(1, TimeUnit.MINUTES)
                        .withThrowableThat()
                        .withCauseInstanceOf(EntityFailed.class)
                        .withMessageContaining(gone.address()));
        assertThat(left.takenBack.stream().map(RequestDelivery::replyTo).toList())
                .isEqualTo(asked.subList(sent, 3_000))
                .noneMatch(ReplyTo::isFinished);
        await(() -> left.tallies.unsentRequests.sum() + left.tallies.lostAsks.sum() == 3_000);
        stalled.countDown();
    }

    @Test
    void an_ask_sent_to_an_already_removed_node_is_returned() {
        assertThat(left.transport.onNodeRemoved(right.id())).succeedsWithin(1, TimeUnit.MINUTES);
        PendingAsk<Long> ask = left.ask("c1", LONG);

        assertThat(left.streamsTo(right).offer(1, 1, asking(ask, 1))).isTrue();

        await(() -> !left.takenBack.isEmpty());
        assertThat(left.takenBack).map(RequestDelivery::replyTo).containsExactly(ask);
    }

    @Test
    void an_unserializable_request_is_rejected_without_stopping_the_stream() {
        right.takes(Taking.each((by, delivery) -> delivery.replyTo().reply(Counter.Add.class, by)));
        PendingAsk<Long> unknown = left.ask("c1", LONG);
        PendingAsk<Long> good = left.ask("c1", LONG);

        left.streamsTo(right).offer(1, 1, new RequestDelivery("Counter", "c1", "no request at all", unknown));
        left.streamsTo(right).offer(1, 1, asking(good, 5));

        assertThat(good).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(5L);
        assertThat(unknown)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withCauseInstanceOf(UnserializableMessage.class);
    }

    @Test
    void queued_requests_are_also_bounded_in_bytes() {
        right.takes(Taking.each((by, delivery) -> awaitOpen()));
        RequestDelivery large = new RequestDelivery("Counter", "c1", bytes(8 << 20), ReplyTo.IGNORE);
        int taken = 0;
        while (taken < 100 && left.streamsTo(right).offer(1, 1, large)) {
            taken++;
        }

        stalled.countDown();

        assertThat(taken).isBetween(8, 12);
        await(() -> left.streamsTo(right).streamForKey("c1".hashCode()).queuedCount() == 0);
        assertThat(left.streamsTo(right).offer(1, 1, large)).isTrue();
    }

    @Test
    void small_messages_pass_a_large_one_except_to_the_same_entity() {
        Queue<String> arrived = sendLargeAndSmall(12 << 20);

        stalled.countDown();
        await(() -> arrived.size() == 4);

        assertThat(arrived).containsExactly("a small", "b small", "a large", "a small");
        await(() -> right.tallies.incompleteBytes.sum() == 0); // It is updated after the batch has been dispatched.
    }

    @Test
    void a_message_that_does_not_fit_beside_a_chunk_still_passes_a_large_one() {
        Queue<String> arrived = sendLargeAndSmall(12 << 20);
        await(() -> left.tallies.creditProbes.sum() > 0);
        OutboundStreams streams = left.streamsTo(right);
        streams.offer(1, 1, new RequestDelivery("Counter", idBeside("a"), bytes(32_000), ReplyTo.IGNORE));

        stalled.countDown();
        await(() -> arrived.size() == 5);

        assertThat(arrived).containsExactly("a small", "b small", "b small", "a large", "a small");
    }

    @Test
    void a_node_whose_limit_is_not_known_yet_receives_a_large_message() {
        left.largestMessage = 0;
        Queue<String> arrived = sendLargeAndSmall(12 << 20);

        stalled.countDown();

        await(() -> arrived.contains("a large"));
    }

    @Test
    void a_message_above_the_receivers_limit_is_rejected_by_name_without_stopping_the_stream() {
        right.takes(Taking.each((by, delivery) -> delivery.replyTo().reply(Counter.Add.class, by)));
        PendingAsk<Long> large = left.ask("c1", LONG);
        PendingAsk<Long> good = left.ask("c1", LONG);
        left.largestMessage = 256 << 10;

        left.streamsTo(right).offer(1, 1, new RequestDelivery("Counter", "c1", bytes(300_000), large));
        left.streamsTo(right).offer(1, 1, asking(good, 5));

        assertThat(good).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(5L);
        assertThat(large)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withCauseInstanceOf(UnserializableMessage.class)
                .withMessageContaining(
                        "Counter [c1]: Add has 300000 bytes, more than the 262144 of muster.largest-message on "
                                + right.id().address());
        assertThatExceptionOfType(UnserializableMessage.class)
                .as("who tells something has no other way to learn it")
                .isThrownBy(() -> left.streamsTo(right)
                        .offer(1, 1, new RequestDelivery("Counter", "c1", bytes(300_000), ReplyTo.IGNORE)));
    }

    @Test
    void a_partial_message_is_discarded_when_its_sender_dies() {
        sendLargeAndSmall(12 << 20);
        await(() -> left.tallies.creditProbes.sum() > 0);
        NodeId gone = left.id();

        left.stop();
        stalled.countDown();
        await(() -> right.tallies.incompleteBytes.sum() > 0);
        await(() -> MemoryBudget.of(right.system).usedBytes(MemoryUse.PARTIAL_MESSAGES) > 0);
        assertThat(MemoryBudget.of(right.system).usedBytes(MemoryUse.QUEUED))
                .as("the room for other requests is left to them")
                .isZero();
        assertThat(right.transport.onNodeRemoved(gone)).succeedsWithin(1, TimeUnit.MINUTES);

        await(() -> right.tallies.incompleteBytes.sum() == 0);
        await(() -> MemoryBudget.of(right.system).usedBytes() == 0);
    }

    @Test
    void tells_to_a_full_entity_wait_at_the_sender_until_it_has_room() {
        Queue<Long> arrived = floodFullEntity(5_000);
        PendingAsk<Long> quiet = left.ask(idBeside("a"), LONG);

        left.streamsTo(right).offer(1, 1, asking(quiet, 7));

        assertThat(quiet).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(7L);
        assertThat(arrived).hasSizeLessThanOrEqualTo(MAX_SENT_BEFORE_PAUSE);
        assertThat(right.tallies.senderPauses.sum()).isEqualTo(1);
        right.fullEntities.clear();
        await(() -> arrived.size() == 5_000);
        assertThat(List.copyOf(arrived))
                .isEqualTo(LongStream.range(0, 5_000).boxed().toList());
        await(() -> MemoryBudget.of(left.system).usedBytes() == 0);
    }

    @Test
    void a_node_that_shuts_down_sends_its_paused_tells_and_refuses_further_ones() {
        Queue<Long> arrived = floodFullEntity(5_000);

        left.transport.sendPausedTells();

        await(() -> arrived.size() == 5_000);
        assertThat(left.streamsTo(right).offer(1, 1, tell("a", 1))).isFalse();
        assertThat(left.streamsTo(right).offer(1, 1, tell(idBeside("a"), 1))).isTrue();
    }

    @Test
    void asks_from_a_node_that_does_not_take_its_replies_are_refused_and_not_applied() {
        AtomicInteger applied = new AtomicInteger();
        right.takes(Taking.each((by, delivery) -> applied.incrementAndGet()));
        left.takes(Taking.each((by, delivery) -> awaitOpen()));
        right.streamsTo(left).offer(1, 1, tell("a", 1));
        EncodedReply large = new EncodedReply(ReplyStatus.SUCCESS, "", new Cbor(new byte[1 << 20]));
        IntStream.range(0, 100)
                .forEach(number ->
                        right.streamsTo(left).streamForKey("a".hashCode()).sendReply(Long.MAX_VALUE, large));
        PendingAsk<Long> ask = left.ask("a", LONG);

        left.streamsTo(right).offer(1, 1, asking(ask, 1));
        await(() -> right.tallies.overloads.sum() == 1);
        stalled.countDown();

        assertThat(ask)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withCauseInstanceOf(dev.muster.sharding.Overloaded.class);
        assertThat(applied).hasValue(0);
        assertThat(right.tallies.unsentReplies.sum()).isZero();
    }

    @Test
    void removing_a_node_releases_the_paused_tells() {
        floodFullEntity(5_000);
        PendingAsk<Long> quiet = left.ask(idBeside("a"), LONG);
        left.streamsTo(right).offer(1, 1, asking(quiet, 7));
        assertThat(quiet).succeedsWithin(1, TimeUnit.MINUTES);
        assertThat(MemoryBudget.of(left.system).usedBytes()).isPositive();

        assertThat(left.transport.onNodeRemoved(right.id())).succeedsWithin(1, TimeUnit.MINUTES);

        await(() -> MemoryBudget.of(left.system).usedBytes() == 0);
        assertThat(left.tallies.unsentRequests.sum()).isGreaterThanOrEqualTo(5_000 - MAX_SENT_BEFORE_PAUSE);
    }

    @Test
    void an_ask_that_has_ended_in_the_queue_is_not_sent() {
        Queue<Long> arrived = floodFullEntity(2_000);
        PendingAsk<Long> expired = left.ask("a", LONG);
        PendingAsk<Long> waiting = left.ask("a", LONG);
        left.streamsTo(right).offer(1, 1, asking(expired, -1));
        left.streamsTo(right).offer(1, 1, asking(waiting, -2));

        expired.expire();
        right.fullEntities.clear();

        assertThat(waiting).succeedsWithin(1, TimeUnit.MINUTES);
        assertThat(arrived).contains(-2L).doesNotContain(-1L);
    }

    /** Sends tells to the entity "a", which has no room. Returns what arrives there. All asks are answered. */
    private Queue<Long> floodFullEntity(int tells) {
        Queue<Long> arrived = new ConcurrentLinkedQueue<>();
        right.fullEntities.add("a");
        right.takes(Taking.each((by, delivery) -> {
            if (delivery.entityId().equals("a")) {
                arrived.add(by);
            }
            delivery.replyTo().reply(Counter.Add.class, by);
        }));
        LongStream.range(0, tells)
                .forEach(by -> assertThat(left.streamsTo(right).offer(1, 1, tell("a", by)))
                        .isTrue());
        return arrived;
    }

    /**
     * Sends a small message, a large one and two more small ones through one stream. The first blocks the receiver, so
     * the window is too small for the large one.
     */
    private Queue<String> sendLargeAndSmall(int large) {
        Queue<String> arrived = new ConcurrentLinkedQueue<>();
        right.takes(new LinkedNodes.Taker() {
            @Override
            public void request(NodeId from, int shard, long epoch, RequestDelivery delivery) {
                awaitOpen();
                boolean isLarge = ((EncodedValue) delivery.request()).cbor().size() > 100_000;
                arrived.add(delivery.entityId().substring(0, 1) + (isLarge ? " large" : " small"));
            }

            @Override
            public void flushed(NodeId from, int stream, StreamItem.FlushMarker flushMarker) {}
        });
        OutboundStreams streams = left.streamsTo(right);
        streams.offer(1, 1, new RequestDelivery("Counter", "a", bytes(10), ReplyTo.IGNORE));
        streams.offer(1, 1, new RequestDelivery("Counter", "a", bytes(large), ReplyTo.IGNORE));
        streams.offer(1, 1, new RequestDelivery("Counter", idBeside("a"), bytes(10), ReplyTo.IGNORE));
        streams.offer(1, 1, new RequestDelivery("Counter", "a", bytes(10), ReplyTo.IGNORE));
        return arrived;
    }

    /** Returns the id of another entity whose requests use the same stream. */
    private String idBeside(String entityId) {
        OutboundStreams streams = left.streamsTo(right);
        return IntStream.range(0, 100)
                .mapToObj(number -> "b" + number)
                .filter(id -> streams.streamForKey(id.hashCode()) == streams.streamForKey(entityId.hashCode()))
                .findFirst()
                .orElseThrow();
    }

    private static EncodedValue bytes(int size) {
        return new EncodedValue("Add", new Cbor(new byte[size]));
    }

    private void awaitOpen() {
        try {
            stalled.await();
        } catch (InterruptedException interrupted) {
            throw new AssertionError(interrupted);
        }
    }
}
