package dev.muster.sharding.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how a receiver pauses tells, and how their sender orders and accounts for what it keeps. */
class PausedTellsTest {
    private static final int LARGE = OutboundStream.MAX_BATCH_BYTES + 1;
    private static final Pauses SLOW_PAUSED = Pauses.of(Set.of(new EntityKey("Text", "slow")));
    /** A caller that waits. Only {@code isOneWay} is called. */
    private static final ReplyTo CALLER = (ReplyTo) Proxy.newProxyInstance(
            ReplyTo.class.getClassLoader(),
            new Class<?>[] {ReplyTo.class},
            (proxy, method, arguments) -> switch (method.getName()) {
                case "equals" -> true;
                case "toString" -> "caller";
                default -> false;
            });

    private final MemoryBudget budget = new MemoryBudget(16 << 20);
    private final UnsentItems unsent = new UnsentItems(budget);
    private final SendSequencer sequencer = new SendSequencer(item -> item.payloadBytes() >= LARGE, unsent);
    private final Queue<StreamItem> queue = new ArrayDeque<>();

    @Test
    void everything_passes_a_paused_tell_except_later_requests_to_its_entity() {
        StreamItem paused = tell("slow", 1);
        StreamItem behind = ask("slow");
        List<StreamItem> others = List.of(
                tell("quiet", 1),
                reply(1),
                new StreamItem.HandedBack(1, 1, tell("slow", 2).delivery(), 0));
        sequencer.setPauses(SLOW_PAUSED);

        enqueue(paused, behind);
        others.forEach(this::enqueue);

        assertThat(send()).isEqualTo(others);
        sequencer.setPauses(Pauses.NONE);
        assertThat(send()).containsExactly(paused, behind);
    }

    @Test
    void an_ask_passes_a_pause_of_all_tells_unless_a_tell_to_its_entity_waits() {
        StreamItem passing = ask("b");
        sequencer.setPauses(Pauses.ALL_TELLS);

        enqueue(tell("a", 1), ask("a"), passing, tell("b", 1));

        assertThat(send()).containsExactly(passing);
    }

    @Test
    void a_flush_marker_releases_only_the_earlier_tells_of_its_shard() {
        StreamItem earlier = tell("slow", 1);
        StreamItem marker = new StreamItem.FlushMarker("Text", 1, 1, 1);
        sequencer.setPauses(Pauses.ALL_TELLS);

        enqueue(earlier, new StreamItem.Request(2, 1, tell("other", 1).delivery()), marker, tell("slow", 2));

        assertThat(send()).containsExactly(earlier, marker);
    }

    @Test
    void a_pause_stops_the_large_tells_that_have_not_been_started() {
        StreamItem started = tell("a", LARGE);
        enqueue(started, tell("a", LARGE), tell("b", LARGE));
        assertThat(sequencer.pollSmall(queue::poll)).isNull();

        sequencer.setPauses(Pauses.ALL_TELLS);

        assertThat(send()).containsExactly(started);
    }

    @Test
    void paused_tells_resume_in_rounds_that_double() {
        sequencer.setPauses(SLOW_PAUSED);
        IntStream.range(0, 100).forEach(number -> enqueue(tell("slow", 8 << 10)));
        send();

        sequencer.setPauses(Pauses.NONE);

        assertThat(send()).hasSize(4);
        assertThat(sequencer.isRoundComplete()).isTrue();
        sequencer.startNextRound();
        assertThat(send()).hasSize(8);
    }

    @Test
    void random_pauses_keep_the_order_of_entities_and_markers_and_release_the_budget() {
        for (long seed = 0; seed < 20; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            List<StreamItem> sent = new ArrayList<>();
            for (int number = 0; number < 500; number++) {
                String id = random.nextBoolean() ? "slow" : "e" + random.nextInt(3);
                StreamItem.Request request = random.nextInt(4) == 0 ? ask(id) : tell(id, random.nextInt(2) * LARGE);
                enqueue(
                        random.nextInt(40) == 0
                                ? new StreamItem.FlushMarker("Text", 1, number, 1)
                                : new StreamItem.Request(1, number, request.delivery()));
                switch (random.nextInt(12)) {
                    case 0 -> sequencer.setPauses(SLOW_PAUSED);
                    case 1 -> sequencer.setPauses(Pauses.ALL_TELLS);
                    case 2 -> sequencer.setPauses(Pauses.NONE);
                    case 3 -> sequencer.startNextRound();
                    default -> sendOne(sent, random.nextBoolean());
                }
            }
            enqueue(new StreamItem.FlushMarker("Text", 1, 500, 1));
            sent.addAll(send());

            assertThat(sent).as("seed %d", seed).hasSize(501);
            assertInOrder(sent, seed);
            assertThat(budget.usedBytes()).as("seed %d", seed).isZero();
            assertThat(unsent.hasThrottledRequests()).as("seed %d", seed).isFalse();
        }
    }

    @Test
    void a_paused_entity_is_refused_at_its_share_and_leaves_room_for_the_others() {
        StreamItem.Request flood = tell("slow", 1);
        sequencer.setPauses(SLOW_PAUSED);

        while (unsent.hasRoomForRequest(flood.delivery(), SLOW_PAUSED)) {
            enqueue(flood);
            send();
        }

        assertThat(unsent.count()).isGreaterThan(OutboundStream.MAX_QUEUED);
        assertThat(budget.usedBytes(MemoryUse.UNSENT_REQUESTS)).isBetween(5L << 20, 7L << 20);
        assertThat(unsent.hasRoomForRequest(tell("quiet", 1 << 20).delivery(), SLOW_PAUSED))
                .isTrue();
    }

    @Test
    void asks_are_refused_long_before_replies_are_dropped() {
        while (unsent.hasRoomForMoreReplies()) {
            enqueue(reply(64 << 10));
        }
        long refusingAt = budget.usedBytes(MemoryUse.UNSENT_REPLIES);
        StreamItem reply = reply(1 << 20);
        while (!unsent.doRepliesFillBudget()) {
            enqueue(reply);
        }
        long refusingQueuedAt = budget.usedBytes(MemoryUse.UNSENT_REPLIES);
        while (!unsent.mustDropReply()) {
            enqueue(reply);
        }

        assertThat(refusingAt).isBetween(5L << 20, 7L << 20);
        assertThat(refusingQueuedAt).isBetween(32L << 20, 34L << 20);
        assertThat(budget.usedBytes(MemoryUse.UNSENT_REPLIES)).isBetween(48L << 20, 50L << 20);
        send();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void a_pause_for_activations_lasts_until_the_budget_has_room_although_the_sample_is_admitted() {
        AtomicBoolean hasRoom = new AtomicBoolean();
        PauseTracker tracker = new PauseTracker(sample -> Admission.ACCEPTED, use -> hasRoom.get());
        tracker.onExcessTell(tell("new", 1).delivery(), Admission.ACTIVATIONS_FULL);

        tracker.review();
        Pauses whileFull = tracker.pauses();
        hasRoom.set(true);
        tracker.review();

        assertThat(whileFull).isEqualTo(Pauses.ALL_TELLS);
        assertThat(tracker.pauses()).isEqualTo(Pauses.NONE);
    }

    @Test
    void all_tells_are_paused_if_the_full_entities_do_not_fit_in_a_credit() {
        PauseTracker tracker = new PauseTracker(sample -> Admission.ENTITY_FULL, use -> true);

        IntStream.rangeClosed(0, Pauses.MAX_ENTITIES)
                .forEach(number -> tracker.onExcessTell(tell("e" + number, 1).delivery(), Admission.ENTITY_FULL));

        assertThat(tracker.pauses()).isEqualTo(Pauses.ALL_TELLS);
    }

    @Test
    void stalled_entities_pause_no_tells_however_many_they_are() {
        PauseTracker tracker = new PauseTracker(sample -> Admission.ENTITY_STALLED, use -> true);
        EntityKey last = EntityKey.of(tell("e" + Pauses.MAX_ENTITIES, 1).delivery());

        IntStream.rangeClosed(0, Pauses.MAX_ENTITIES)
                .forEach(number -> tracker.onExcessTell(tell("e" + number, 1).delivery(), Admission.ENTITY_STALLED));

        assertThat(tracker.pauses().isStalled(last)).isTrue();
        assertThat(tracker.pauses().covers(last)).isFalse();
        assertThat(tracker.pauses().isStalled(new EntityKey("Other", "e1"))).isFalse();
    }

    @Test
    void a_sender_that_ignores_a_stall_is_paused_once_the_budget_is_overdrawn() {
        PauseTracker tracker = new PauseTracker(sample -> Admission.ENTITY_STALLED, use -> false);

        tracker.onExcessTell(tell("e", 1).delivery(), Admission.ENTITY_STALLED);
        tracker.review();

        assertThat(tracker.pauses().covers(EntityKey.of(tell("e", 1).delivery())))
                .isTrue();
    }

    @Test
    void a_credit_keeps_its_pauses_on_the_wire() {
        for (Pauses pauses : List.of(Pauses.NONE, Pauses.ALL_TELLS, SLOW_PAUSED)) {
            StreamCredit credit = new StreamCredit(new NodeId("host", 1, 2), 3, 0, 4, StreamPosition.START, pauses);
            FrameWriter out = new FrameWriter(1);

            StreamFrameCodec.write(credit, out);

            assertThat(StreamFrameCodec.readCredit(new FrameReader(out.toBytes(), 1)))
                    .isEqualTo(credit);
        }
    }

    /** The epoch of each item is its number in the queue. */
    private static void assertInOrder(List<StreamItem> sent, long seed) {
        Map<String, Long> lastByEntity = new HashMap<>();
        long lastMarker = -1;
        for (StreamItem item : sent) {
            if (item instanceof StreamItem.Request request) {
                String id = request.delivery().entityId();
                assertThat(request.epoch())
                        .as("seed %d", seed)
                        .isGreaterThan(Math.max(lastMarker, lastByEntity.getOrDefault(id, -1L)));
                lastByEntity.put(id, request.epoch());
            } else if (item instanceof StreamItem.FlushMarker marker) {
                assertThat(marker.epoch()).as("seed %d", seed).isGreaterThan(lastMarker);
                lastMarker = marker.epoch();
            }
        }
    }

    private void enqueue(StreamItem... items) {
        for (StreamItem item : items) {
            unsent.add(item);
            queue.add(item);
        }
    }

    /** Returns everything that may be sent now. */
    private List<StreamItem> send() {
        List<StreamItem> sent = new ArrayList<>();
        boolean hasMore = true;
        while (hasMore) {
            hasMore = sendOne(sent, true);
        }
        return sent;
    }

    private boolean sendOne(List<StreamItem> sent, boolean mayFinishLarge) {
        StreamItem item = sequencer.pollSmall(queue::poll);
        if (item == null && mayFinishLarge && sequencer.peekLarge() != null) {
            item = sequencer.peekLarge();
            sequencer.finishLarge();
        }
        if (item == null) {
            return false;
        }
        unsent.remove(item);
        unsent.commitRemovals();
        return sent.add(item);
    }

    private static StreamItem.Request tell(String entityId, int bytes) {
        EncodedValue request = new EncodedValue("Put", new Cbor(new byte[bytes]));
        return new StreamItem.Request(1, 1, new RequestDelivery("Text", entityId, request, ReplyTo.IGNORE));
    }

    private static StreamItem.Request ask(String entityId) {
        return new StreamItem.Request(1, 1, tell(entityId, 1).delivery().withReplyTo(CALLER));
    }

    private static StreamItem reply(int bytes) {
        return new StreamItem.Reply(1, new EncodedReply(ReplyStatus.SUCCESS, "", new Cbor(new byte[bytes])));
    }
}
