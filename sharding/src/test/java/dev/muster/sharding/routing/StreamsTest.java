package dev.muster.sharding.routing;

import static dev.muster.sharding.routing.LinkedNodes.asking;
import static dev.muster.sharding.routing.LinkedNodes.await;
import static dev.muster.sharding.routing.LinkedNodes.by;
import static dev.muster.sharding.routing.LinkedNodes.tell;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.membership.NodeId;
import dev.muster.sharding.Counter;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Asks;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.PendingAsk;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.RequestKey;
import dev.muster.sharding.request.Verdict;
import dev.muster.sharding.transport.Item;
import dev.muster.sharding.transport.OutboundStream;
import dev.muster.sharding.transport.OutboundStreams;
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

/** OutboundStreams and inbound streams between two actor systems over Artery on TCP. */
@Timeout(180)
@Tag("slow")
class StreamsTest {
    private static final Duration LONG = Duration.ofMinutes(10);

    /** Opened at the end in any case, so that no thread of an inbound stream stays behind. */
    private final CountDownLatch stalled = new CountDownLatch(1);

    private final LinkedNodes nodes = new LinkedNodes();
    private final LinkedNodes.LinkedNode left = nodes.left;
    private final LinkedNodes.LinkedNode right = nodes.right;

    /** Does something with each request, and keeps the rest. */
    private record Taking(BiConsumer<Long, Delivery> requests, Queue<Object> flushes) implements LinkedNodes.Taker {
        static Taking each(BiConsumer<Long, Delivery> requests) {
            return new Taking(requests, new ConcurrentLinkedQueue<>());
        }

        @Override
        public void request(NodeId from, int shard, long epoch, Delivery delivery) {
            requests.accept(by(delivery), delivery);
        }

        @Override
        public void flushed(NodeId from, int stream, Item.Flushed flushed) {
            flushes.add(List.of(from, stream, flushed));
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
        assertThat(right.tallies.lostOnStreams.sum()).isZero();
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
                delivery.replyTo().fail(Verdict.REJECTED, "by must not be 0");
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
        assertThat(Asks.of(left.system).abroad()).isZero();
        assertThat(left.tallies.lateAnswers.sum()).isZero();
        assertThat(left.deadLetters).isEmpty();
    }

    @Test
    void what_cannot_be_done_yet_comes_back_whether_asked_or_told() {
        right.takes(Taking.each((by, delivery) -> delivery.replyTo().notYet(delivery, "too early")));
        PendingAsk<Long> ask = left.ask("c1", LONG);
        Delivery asked = asking(ask, 1);
        ask.sends(asked);

        left.streamsTo(right).offer(1, 1, asked);
        left.streamsTo(right).offer(1, 1, tell("c1", 5));

        await(() -> !left.sentAgain.isEmpty() && !left.returned.isEmpty());
        assertThat(left.sentAgain).containsExactly(asked);
        assertThat(left.returned).containsExactly("too early: 5");
        assertThat(Asks.of(left.system).abroad())
                .as("the node that refused it owes no answer")
                .isZero();
        assertThat(ask).isNotDone();
    }

    @Test
    void a_member_of_the_first_release_gets_not_yet_as_a_failure_that_it_knows() {
        right.isOtherOfFirstRelease = true;
        right.takes(Taking.each((by, delivery) -> delivery.replyTo().notYet(delivery, "too early")));
        PendingAsk<Long> ask = left.ask("c1", LONG);

        left.streamsTo(right).offer(1, 1, asking(ask, 1));

        assertThat(ask)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withCauseInstanceOf(NotOwner.class)
                .withMessageContaining("too early; nothing was done");
    }

    @Test
    void a_key_travels_with_its_request_but_not_to_members_that_do_not_know_it() {
        RequestKey key = new RequestKey("order-1", 17);
        right.takes(Taking.each(
                (by, delivery) -> delivery.replyTo().reply(Counter.Add.class, key.equals(delivery.key()) ? 1L : 0L)));
        PendingAsk<Long> known = left.ask("c1", LONG);
        PendingAsk<Long> unknown = left.ask("c1", LONG);
        Delivery plain = asking(known, 1);

        left.streamsTo(right).offer(1, 1, new Delivery(plain.entityType(), "c1", plain.request(), known, key));
        assertThat(known).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(1L);
        left.isOtherOfFirstRelease = true;
        Delivery refused = new Delivery(plain.entityType(), "c1", plain.request(), unknown, key);
        unknown.sends(refused);
        left.streamsTo(right).offer(1, 1, refused);

        await(() -> left.sentAgain.contains(refused));
    }

    @Test
    void a_repeated_request_follows_its_shard_and_says_what_it_met_when_nobody_answers_in_the_end() {
        PendingAsk<Long> ask = left.ask("c1", LONG);
        ask.sends(asking(ask, 1));

        ask.fail(Verdict.NOT_YET, "too early");
        await(() -> left.sentAgain.size() == 1);
        ask.fail(Verdict.NOT_OWNER, "moved");
        await(() -> left.sentAgain.size() == 2);

        assertThat(ask).isNotDone();
        assertThat(ask.refusal()).isEqualTo("too early");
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
        int waiting = left.streamsTo(right).of("c1".hashCode()).waiting();
        stalled.countDown();
        await(() -> count.get() == most);

        assertThat(waiting).isBetween(most - 1024, most - 256);
        assertThat(arrived).isEqualTo(LongStream.rangeClosed(1, most).boxed().toList());
        assertThat(left.deadLetters).isEmpty();
        assertThat(right.deadLetters).isEmpty();
    }

    @Test
    void beyond_its_bound_a_stream_refuses_requests_but_still_takes_what_was_flushed() {
        Taking taking = Taking.each((by, delivery) -> awaitOpen());
        right.takes(taking);
        OutboundStreams streams = left.streamsTo(right);
        int taken = 0;

        while (streams.offer(1, 1, tell("c1", 1))) {
            taken++;
        }
        streams.flush("Counter", 1, 1, 7);
        assertThat(taken).isBetween(OutboundStream.MOST_WAITING, OutboundStream.MOST_WAITING + 1024);
        assertThat(left.tallies.fullStreams.sum()).isEqualTo(1);
        stalled.countDown();

        await(() -> taking.flushes().size() == OutboundStreams.PER_NODE);
        assertThat(taking.flushes())
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, OutboundStreams.PER_NODE)
                        .<Object>mapToObj(stream -> List.of(left.id(), stream, new Item.Flushed("Counter", 1, 1, 7)))
                        .toList());
    }

    @Test
    void what_has_waited_for_the_way_is_taken_beyond_the_bound_and_so_are_answers() {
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
        IntStream.range(0, held).forEach(by -> streams.send(1, 1, tell("c1", by)));
        streams.of("c1".hashCode()).answer(1, Answer.of(Verdict.REJECTED, "no"));
        stalled.countDown();

        int all = taken + held;
        await(() -> count.get() == all);
        assertThat(left.tallies.unsentAnswers.sum()).isZero();
        assertThat(left.tallies.unsentRequests.sum()).isZero();
    }

    @Test
    void what_was_flushed_arrives_behind_all_that_was_sent() {
        Map<Integer, Integer> behind = new ConcurrentHashMap<>();
        AtomicInteger count = new AtomicInteger();
        right.takes(new LinkedNodes.Taker() {
            @Override
            public void request(NodeId from, int shard, long epoch, Delivery delivery) {
                count.incrementAndGet();
            }

            @Override
            public void flushed(NodeId from, int stream, Item.Flushed flushed) {
                behind.put(stream, count.get());
            }
        });

        IntStream.range(0, 1_000).forEach(by -> left.streamsTo(right).offer(1, 1, tell("c1", by)));
        left.streamsTo(right).flush("Counter", 1, 1, 1);
        await(() -> behind.size() == OutboundStreams.PER_NODE);

        assertThat(behind).containsValue(1_000);
    }

    @Test
    void a_node_that_goes_away_answers_what_it_was_asked_and_what_waited_for_it() {
        AtomicInteger answerable = new AtomicInteger();
        right.takes(Taking.each((by, delivery) -> {
            answerable.incrementAndGet();
            awaitOpen();
        }));
        NodeId gone = right.id();
        List<PendingAsk<Long>> asked = IntStream.range(0, 3_000)
                .mapToObj(by -> {
                    PendingAsk<Long> ask = left.ask("c1", LONG);
                    left.network.streamsTo(gone).offer(1, 1, asking(ask, by));
                    return ask;
                })
                .toList();
        await(() -> left.tallies.creditProbes.sum() > 0);

        left.network.closed(gone);

        assertThat(asked)
                .allSatisfy(future -> assertThat(future)
                        .failsWithin(1, TimeUnit.MINUTES)
                        .withThrowableThat()
                        .withCauseInstanceOf(dev.muster.sharding.EntityException.class));
        List<Throwable> failures = asked.stream()
                .map(future -> future.handle((value, failure) -> failure).join())
                .toList();
        assertThat(failures.get(0)).isInstanceOf(EntityFailed.class).hasMessageContaining(gone.address());
        assertThat(failures.get(2_999)).isInstanceOf(NotOwner.class).hasMessageContaining("nothing was done");
        assertThat(left.tallies.unsentRequests.sum() + left.tallies.lostAsks.sum())
                .isEqualTo(3_000);
        await(() -> Asks.of(left.system).abroad() == 0);
        stalled.countDown();
    }

    @Test
    void what_is_sent_to_a_node_after_its_removal_is_answered_too() {
        left.network.closed(right.id());
        PendingAsk<Long> ask = left.ask("c1", LONG);

        assertThat(left.streamsTo(right).offer(1, 1, asking(ask, 1))).isTrue();

        assertThat(ask).failsWithin(1, TimeUnit.MINUTES).withThrowableThat().withCauseInstanceOf(NotOwner.class);
    }

    @Test
    void a_request_that_is_too_large_is_refused_and_does_not_stop_the_stream() {
        right.takes(Taking.each((by, delivery) -> delivery.replyTo().reply(Counter.Add.class, by)));
        PendingAsk<Long> unknown = left.ask("c1", LONG);
        PendingAsk<Long> good = left.ask("c1", LONG);

        left.streamsTo(right).offer(1, 1, new Delivery("Counter", "c1", "no request at all", unknown));
        left.streamsTo(right).offer(1, 1, asking(good, 5));

        assertThat(good).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(5L);
        assertThat(unknown)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withCauseInstanceOf(UnserializableMessage.class);
    }

    @Test
    void requests_that_wait_have_a_bound_in_bytes_too() {
        right.takes(Taking.each((by, delivery) -> awaitOpen()));
        Delivery large = new Delivery("Counter", "c1", bytes(8 << 20), ReplyTo.NOBODY);
        int taken = 0;
        while (taken < 100 && left.streamsTo(right).offer(1, 1, large)) {
            taken++;
        }

        stalled.countDown();

        assertThat(taken).isBetween(8, 12);
        await(() -> left.streamsTo(right).of("c1".hashCode()).waiting() == 0);
        assertThat(left.streamsTo(right).offer(1, 1, large)).isTrue();
    }

    @Test
    void small_messages_pass_a_large_one_except_to_the_same_entity() {
        Queue<String> arrived = sendLargeAndSmall(12 << 20);

        stalled.countDown();
        await(() -> arrived.size() == 4);

        assertThat(arrived).containsExactly("a small", "b small", "a large", "a small");
        assertThat(right.tallies.incompleteBytes.sum()).isZero();
    }

    @Test
    void a_message_that_finds_no_room_beside_a_piece_passes_a_large_one_too() {
        Queue<String> arrived = sendLargeAndSmall(12 << 20);
        await(() -> left.tallies.creditProbes.sum() > 0);
        OutboundStreams streams = left.streamsTo(right);
        streams.offer(1, 1, new Delivery("Counter", idBeside("a"), bytes(32_000), ReplyTo.NOBODY));

        stalled.countDown();
        await(() -> arrived.size() == 5);

        assertThat(arrived).containsExactly("a small", "b small", "b small", "a large", "a small");
    }

    @Test
    void a_node_of_a_former_release_gets_what_it_can_take_in_one_piece() {
        left.largestMessage = 0;
        Queue<String> arrived = sendLargeAndSmall(200_000);

        stalled.countDown();
        await(() -> arrived.size() == 4);

        assertThat(arrived).containsExactly("a small", "a large", "b small", "a small");
    }

    @Test
    void what_the_other_node_does_not_take_is_refused_by_name_and_does_not_stop_the_stream() {
        right.takes(Taking.each((by, delivery) -> delivery.replyTo().reply(Counter.Add.class, by)));
        PendingAsk<Long> large = left.ask("c1", LONG);
        PendingAsk<Long> good = left.ask("c1", LONG);
        left.largestMessage = 0;

        left.streamsTo(right).offer(1, 1, new Delivery("Counter", "c1", bytes(300_000), large));
        left.streamsTo(right).offer(1, 1, asking(good, 5));

        assertThat(good).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(5L);
        assertThat(large)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .withCauseInstanceOf(UnserializableMessage.class)
                .withMessageContaining("Counter [c1]: Add has 300000 bytes, more than the 258048 that "
                        + right.id().address() + " takes, as it is of a former release");
        assertThatExceptionOfType(UnserializableMessage.class)
                .as("who tells something has no other way to learn it")
                .isThrownBy(() -> left.streamsTo(right)
                        .offer(1, 1, new Delivery("Counter", "c1", bytes(300_000), ReplyTo.NOBODY)));
    }

    @Test
    void of_a_sender_that_dies_within_a_large_message_nothing_is_left() {
        sendLargeAndSmall(12 << 20);
        await(() -> left.tallies.creditProbes.sum() > 0);
        NodeId gone = left.id();

        left.stop();
        stalled.countDown();
        await(() -> right.tallies.incompleteBytes.sum() > 0);
        right.network.closed(gone);

        await(() -> right.tallies.incompleteBytes.sum() == 0);
    }

    /** Small, large, and two small ones through one stream; the first one holds the receiver up, so that the window is too small for the large one. */
    private Queue<String> sendLargeAndSmall(int large) {
        Queue<String> arrived = new ConcurrentLinkedQueue<>();
        right.takes(new LinkedNodes.Taker() {
            @Override
            public void request(NodeId from, int shard, long epoch, Delivery delivery) {
                awaitOpen();
                boolean isLarge = ((Encoded) delivery.request()).cbor().size() > 100_000;
                arrived.add(delivery.entityId().substring(0, 1) + (isLarge ? " large" : " small"));
            }

            @Override
            public void flushed(NodeId from, int stream, Item.Flushed flushed) {}
        });
        OutboundStreams streams = left.streamsTo(right);
        streams.offer(1, 1, new Delivery("Counter", "a", bytes(10), ReplyTo.NOBODY));
        streams.offer(1, 1, new Delivery("Counter", "a", bytes(large), ReplyTo.NOBODY));
        streams.offer(1, 1, new Delivery("Counter", idBeside("a"), bytes(10), ReplyTo.NOBODY));
        streams.offer(1, 1, new Delivery("Counter", "a", bytes(10), ReplyTo.NOBODY));
        return arrived;
    }

    /** The id of an entity whose requests take the same stream. */
    private String idBeside(String entityId) {
        OutboundStreams streams = left.streamsTo(right);
        return IntStream.range(0, 100)
                .mapToObj(number -> "b" + number)
                .filter(id -> streams.of(id.hashCode()) == streams.of(entityId.hashCode()))
                .findFirst()
                .orElseThrow();
    }

    private static Encoded bytes(int size) {
        return new Encoded("Add", new Cbor(new byte[size]));
    }

    private void awaitOpen() {
        try {
            stalled.await();
        } catch (InterruptedException interrupted) {
            throw new AssertionError(interrupted);
        }
    }
}
