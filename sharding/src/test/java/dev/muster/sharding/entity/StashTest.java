package dev.muster.sharding.entity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.entity.RunningTimers.Fired;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.Verdict;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StashTest {
    private static final Delivery REQUEST = new Delivery("T", "t", new Encoded("R", Cbor.NONE), ReplyTo.NOBODY);
    private static final Delivery ASKED = new Delivery("T", "t", new Encoded("R", Cbor.NONE), Asking.SOMEBODY);

    private final Stash room = new Stash();

    @Test
    void messages_leave_in_the_order_they_came() {
        Fired tick = new Fired("tick", "now", null);
        Piped pipe = new Piped(null, () -> "home", "");
        room.admit(tick);
        room.admit(REQUEST);
        room.admit(pipe);

        assertThat(List.of(room.next(), room.next(), room.next())).containsExactly(tick, REQUEST, pipe);
        assertThat(room.next()).isNull();
    }

    @Test
    void who_asks_is_refused_beyond_the_bound_and_what_was_told_is_not() {
        room.admit(new Fired("tick", 1, null));
        for (int i = 0; i < Stash.MOST_REQUESTS; i++) {
            assertThat(room.admit(ASKED)).isTrue();
        }

        assertThat(room.admit(ASKED)).isFalse();
        assertThat(room.admit(REQUEST)).isTrue();
        assertThat(room.admit(new Piped(null, () -> 1, ""))).isTrue();
        room.next();
        room.next();
        assertThat(room.admit(ASKED)).isFalse();
        room.next();
        assertThat(room.admit(ASKED)).isTrue();
        assertThat(room.requests()).isEqualTo(Stash.MOST_REQUESTS);
    }

    @Test
    void emptying_the_room_hands_over_the_requests_of_others_only() {
        room.admit(new Fired("tick", 1, null));
        room.admit(REQUEST);
        room.admit(new Piped(null, () -> 1, ""));
        List<Delivery> left = new ArrayList<>();

        room.empty(left::add);

        assertThat(left).containsExactly(REQUEST);
        assertThat(room.next()).isNull();
    }

    /** Waits for an answer. */
    private enum Asking implements ReplyTo {
        SOMEBODY;

        @Override
        public long number() {
            return 1;
        }

        @Override
        public long remainingMillis() {
            return -1;
        }

        @Override
        public void isSentTo(NodeId node) {}

        @Override
        public boolean isGivenUp() {
            return false;
        }

        @Override
        public void reply(Class<?> request, @Nullable Object value) {}

        @Override
        public void answer(dev.muster.sharding.request.Answer answer) {}

        @Override
        public void fail(Verdict verdict, String text) {}

        @Override
        public void notYet(Delivery request, String text) {}

        @Override
        public boolean isTold() {
            return false;
        }
    }
}
