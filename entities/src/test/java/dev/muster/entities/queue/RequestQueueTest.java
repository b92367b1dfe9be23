package dev.muster.entities.queue;

import static dev.muster.entities.foundation.request.RequestObstacle.ASK_NEEDS_RELEASE;
import static dev.muster.entities.foundation.request.RequestObstacle.NO_LEASE;
import static dev.muster.entities.foundation.request.RequestObstacle.OUTBOX;
import static dev.muster.entities.foundation.request.RequestObstacle.PIPES;
import static dev.muster.entities.foundation.request.RequestObstacle.RECEIVER;
import static dev.muster.entities.foundation.request.RequestObstacle.ROLLOUT_ENDING;
import static dev.muster.entities.foundation.request.RequestObstacle.TELL_NEEDS_RELEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.InputKind;
import dev.muster.entities.foundation.request.OneWayReplyTo;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.request.RequestObstacle.Fate;
import dev.muster.entities.queue.RequestQueue.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The test plays the entity: it gives each input its turn, and records what runs and what is refused. */
class RequestQueueTest implements RequestQueue.Owner {
    private static final List<RequestObstacle> OBSTACLES =
            List.of(OUTBOX, RECEIVER, PIPES, TELL_NEEDS_RELEASE, ROLLOUT_ENDING, ASK_NEEDS_RELEASE, NO_LEASE);

    private final RequestQueue<Input> queue = new RequestQueue<>(this);
    private final List<String> handled = new ArrayList<>();
    private final Map<String, Refusal> refusals = new LinkedHashMap<>();
    private final Map<String, String> texts = new HashMap<>();

    /** What each request will find in its turn, for as long as that obstacle is present. */
    private final Map<String, RequestObstacle> needs = new HashMap<>();

    private final Set<RequestObstacle> present = EnumSet.noneOf(RequestObstacle.class);
    private long nowNanos;

    private record Input(RequestDelivery request, InputKind kind) implements RequestQueue.Input {
        String name() {
            return (String) request.request();
        }
    }

    static Stream<Arguments> pairsAndKinds() {
        return OBSTACLES.stream()
                .flatMap(first -> OBSTACLES.stream()
                        .flatMap(second -> Stream.of(InputKind.values()).map(kind -> arguments(first, second, kind))));
    }

    @ParameterizedTest
    @MethodSource("pairsAndKinds")
    void every_kind_of_input_behind_every_pair_of_obstacles_has_the_promised_fate(
            RequestObstacle first, RequestObstacle second, InputKind kind) {
        arriveBlocked("first", first);
        arriveBlocked("second", second);
        // A lease is needed for everything. Otherwise the oldest request that holds up others decides.
        RequestObstacle deciding = present.contains(NO_LEASE) ? NO_LEASE : first == ASK_NEEDS_RELEASE ? second : first;

        arrive(input("input", kind));
        boolean hasRunAtOnce = handled.contains("input");
        advance(Duration.ofSeconds(2));
        boolean hasRunWhenStalled = handled.contains("input");
        end(first);
        end(second);

        Fate observed = refusals.containsKey("input")
                ? Fate.REFUSED
                : hasRunAtOnce ? Fate.RUNS : hasRunWhenStalled ? Fate.PASSES_IF_STALLED : Fate.WAITS;
        assertThat(observed).isEqualTo(promisedFate(deciding, kind));
        assertThat(queue.isEmpty()).isTrue();
        assertThat(Stream.concat(handled.stream(), refusals.keySet().stream()))
                .as("each input ends once")
                .containsExactlyInAnyOrder("first", "second", "input");
        assertThat(refusals.keySet())
                .as("no tell is lost")
                .allMatch(name -> name.equals("input") ? kind != InputKind.TELL : needs.get(name) == ASK_NEEDS_RELEASE);
        if (EnumSet.of(InputKind.TELL, InputKind.ASK, InputKind.KEYED_ASK).contains(kind)) {
            assertThat(List.of("first", "second", "input"))
                    .as("the order of one sender")
                    .containsSubsequence(handled);
        }
    }

    /** States the manual's rules, independently of the table. */
    private static Fate promisedFate(RequestObstacle obstacle, InputKind kind) {
        if (obstacle == NO_LEASE) {
            return kind == InputKind.TELL ? Fate.WAITS : Fate.REFUSED;
        } else if (obstacle == ASK_NEEDS_RELEASE || kind == InputKind.OWN_WORK) {
            return Fate.RUNS;
        } else if (obstacle == PIPES && kind != InputKind.TELL && kind != InputKind.KEYED_ASK) {
            return Fate.REFUSED;
        }
        boolean mayPass = kind == InputKind.QUERY && obstacle != ROLLOUT_ENDING;
        return kind == InputKind.CALLBACK ? Fate.RUNS : mayPass ? Fate.PASSES_IF_STALLED : Fate.WAITS;
    }

    @Test
    void inputs_arrive_in_order_and_one_that_is_put_back_is_next() {
        Input first = input("first", InputKind.TELL);
        Input second = input("second", InputKind.ASK);
        queue.offer(first);
        queue.offer(second);

        queue.putBack(queue.poll());

        assertThat(queue.drain(true)).containsExactly(first, second);
    }

    @Test
    void only_asks_without_a_key_are_limited_in_number() {
        IntStream.range(0, RequestQueue.MAX_ASKS).forEach(index -> queue.offer(input("ask", InputKind.ASK)));

        assertThat(queue.offer(input("ask", InputKind.ASK))).isFalse();
        assertThat(queue.offer(input("tell", InputKind.TELL))).isTrue();
        assertThat(queue.offer(input("key", InputKind.KEYED_ASK))).isTrue();
        queue.poll();
        assertThat(queue.offer(input("ask", InputKind.ASK))).isTrue();
    }

    @Test
    void held_asks_without_a_key_are_limited_too() {
        arriveBlocked("first", OUTBOX);
        IntStream.rangeClosed(0, RequestQueue.MAX_ASKS).forEach(index -> arrive(input("ask" + index, InputKind.ASK)));
        arrive(input("key", InputKind.KEYED_ASK));

        assertThat(refusals).containsExactly(entry("ask" + RequestQueue.MAX_ASKS, Refusal.FULL));
    }

    @Test
    void an_ask_fails_just_before_its_timeout() {
        arriveBlocked(input("pay", InputKind.ASK), OUTBOX);

        advance(Duration.ofSeconds(59));
        assertThat(refusals).isEmpty();
        advance(Duration.ofMillis(800));

        assertThat(texts.get("pay")).contains("cannot do this yet: OUTBOX; nothing was stored");
    }

    @Test
    void a_query_sees_the_earlier_requests_while_the_queue_moves() {
        arriveBlocked("tell", RECEIVER);
        arrive(input("query", InputKind.QUERY));

        advance(Duration.ofMillis(900));
        end(RECEIVER);

        assertThat(handled).containsExactly("tell", "query");
    }

    @Test
    void a_callback_stays_behind_the_earlier_request_of_its_sender() {
        Input callback = input("ask", InputKind.CALLBACK);
        RequestDelivery tell = input("tell", InputKind.TELL).request();
        arriveBlocked(new Input(tell.withSender(callback.request().sender()), InputKind.TELL), OUTBOX);

        arrive(callback);
        end(OUTBOX);

        assertThat(handled).containsExactly("tell", "ask");
    }

    @Test
    void a_tell_outlasts_every_timeout_and_the_grace_period() {
        arriveBlocked("tell", RequestObstacle.RECEIVER);
        queue.startGracePeriod(Duration.ofSeconds(2).toNanos());

        advance(Duration.ofHours(1));

        assertThat(queue.isOverdue()).isTrue();
        assertThat(queue.heldTells()).isOne();
        assertThat(refusals).isEmpty();
    }

    @Test
    void a_stopping_shard_fails_the_blocked_ask_and_serves_the_others() {
        arriveBlocked(input("pay", InputKind.ASK), OUTBOX);
        arrive(input("note", InputKind.TELL));
        queue.startGracePeriod(Duration.ofSeconds(2).toNanos());

        advance(Duration.ofSeconds(2));

        assertThat(handled).containsExactly("note");
        assertThat(texts.get("pay")).contains("its shard is moving");
    }

    @Test
    void the_next_attempt_of_a_keyed_ask_takes_the_place_of_the_previous_one() {
        arriveBlocked(input("close", InputKind.KEYED_ASK), OUTBOX);
        arrive(input("add", InputKind.TELL));
        advance(Duration.ofSeconds(3));

        end(OUTBOX);
        assertThat(handled).as("an attempt that has failed must not run").isEmpty();
        arrive(input("close", InputKind.KEYED_ASK));

        assertThat(refusals).containsExactly(entry("close", Refusal.POSITION_RESERVED));
        assertThat(handled).containsExactly("close", "add");
    }

    @Test
    void the_reservation_of_an_abandoned_key_ends() {
        arriveBlocked(input("close", InputKind.KEYED_ASK), OUTBOX);
        arrive(input("add", InputKind.TELL));

        advance(Duration.ofSeconds(5));

        assertThat(handled).containsExactly("add");
    }

    @Test
    void a_reserved_position_lasts_until_it_is_handed_back_ahead_of_later_requests() {
        arriveBlocked(input("close", InputKind.KEYED_ASK), OUTBOX);
        arrive(input("add", InputKind.TELL));
        advance(Duration.ofSeconds(3));
        List<Object> handedBack = new ArrayList<>();

        nowNanos += Duration.ofSeconds(10).toNanos();
        queue.tick(true);
        queue.removeIf(request -> handedBack.add(request.request()));

        assertThat(handedBack).containsExactly("close", "add");
        assertThat(queue.heldAskBytes() + queue.heldTellBytes()).isZero();
    }

    @Test
    void the_next_attempt_of_an_overtaken_key_fails() {
        arriveBlocked(input("new", InputKind.KEYED_ASK), ASK_NEEDS_RELEASE);
        advance(Duration.ofSeconds(3));

        arrive(input("old", InputKind.TELL));
        arrive(input("new", InputKind.KEYED_ASK));

        assertThat(handled).containsExactly("old");
        assertThat(refusals).containsExactly(entry("new", Refusal.OVERTAKEN));
    }

    @Test
    void asks_that_need_a_release_stay_ahead_of_a_tell_that_needs_it_too() {
        arriveBlocked("ask", ASK_NEEDS_RELEASE);
        arriveBlocked("tell", TELL_NEEDS_RELEASE);
        arrive(input("later", InputKind.TELL));

        end(TELL_NEEDS_RELEASE);
        end(ASK_NEEDS_RELEASE);

        assertThat(handled).containsExactly("ask", "tell", "later");
    }

    private void arriveBlocked(String name, RequestObstacle obstacle) {
        arriveBlocked(input(name, obstacle == ASK_NEEDS_RELEASE ? InputKind.ASK : InputKind.TELL), obstacle);
    }

    private void arriveBlocked(Input input, RequestObstacle obstacle) {
        needs.put(input.name(), obstacle);
        present.add(obstacle);
        arrive(input);
    }

    private void arrive(Input input) {
        if (present.contains(NO_LEASE) || !queue.tryHold(input, input.kind() == InputKind.QUERY)) {
            takeTurn(input);
        }
        drain();
    }

    private void takeTurn(Input input) {
        RequestObstacle needed = needs.get(input.name());
        RequestObstacle ahead = queue.obstacle();
        if (present.contains(NO_LEASE) && input.kind() == InputKind.TELL) {
            queue.block(input, Blocker.NO_LEASE);
        } else if (present.contains(NO_LEASE) || (ahead != null && ahead.fateOf(input.kind()) == Fate.REFUSED)) {
            refusals.put(input.name(), Refusal.UNAVAILABLE);
        } else if (present.contains(needed)) {
            queue.block(input, new Blocker(needed, needed.name(), () -> !present.contains(needed)));
        } else {
            if (input.kind() != InputKind.QUERY && input.kind() != InputKind.OWN_WORK) {
                queue.onHandlerStarting(input.request());
            }
            handled.add(input.name());
        }
    }

    private void drain() {
        for (Input next = queue.pollHeld(); next != null; next = queue.pollHeld()) {
            takeTurn(next);
        }
    }

    private void end(RequestObstacle obstacle) {
        present.remove(obstacle);
        if (obstacle == NO_LEASE) {
            queue.drain(true).forEach(this::arrive);
        }
        drain();
    }

    private void advance(Duration time) {
        for (long end = nowNanos + time.toNanos(); nowNanos < end; ) {
            nowNanos += RequestQueue.TICK_INTERVAL.toNanos();
            queue.tick(false);
            drain();
        }
    }

    private static Input input(String name, InputKind kind) {
        EntityName sender = new EntityName("Sender", "s");
        return new Input(
                switch (kind) {
                    case TELL -> new RequestDelivery("T", "t", name, new Caller(-1));
                    case ASK, QUERY -> new RequestDelivery("T", "t", name, new Caller(60_000));
                    case KEYED_ASK ->
                        new RequestDelivery("T", "t", name, new Caller(3000), new IdempotencyKey(name, 0));
                    case CALLBACK -> new RequestDelivery("T", "t", name, new Caller(60_000)).withSender(sender);
                    case OWN_WORK ->
                        new RequestDelivery(
                                "T",
                                "t",
                                name,
                                new Caller(60_000),
                                new OutboxMessageKey(new OutboxMessageKey.Origin(sender, 1), 1, 0));
                },
                kind);
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public Duration askTimeout() {
        return Duration.ofSeconds(5);
    }

    @Override
    public void onRefused(RequestDelivery request, Refusal refusal, String text) {
        refusals.put((String) request.request(), refusal);
        texts.put((String) request.request(), text);
    }

    /** Represents a tell if the timeout is negative. */
    private record Caller(long remainingMillis) implements OneWayReplyTo {
        @Override
        public boolean isOneWay() {
            return remainingMillis < 0;
        }
    }
}
