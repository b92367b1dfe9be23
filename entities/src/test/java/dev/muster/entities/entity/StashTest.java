package dev.muster.entities.entity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.lifecycle.Input;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StashTest {
    private static final EntityInput REQUEST =
            new RequestInput(new RequestDelivery("T", "t", new EncodedValue("R", Cbor.EMPTY), ReplyTo.IGNORE));
    private static final EntityInput ASKED =
            new RequestInput(new RequestDelivery("T", "t", new EncodedValue("R", Cbor.EMPTY), Asking.SOMEBODY));

    private final Stash room = new Stash();

    @Test
    void messages_are_polled_in_arrival_order() {
        EntityInput tick = new InternalInput(Input.OwnWork.CONTINUATION);
        EntityInput pipe = new InternalInput(Input.OwnWork.PIPE_RESULT);
        room.offer(tick);
        room.offer(REQUEST);
        room.offer(pipe);

        assertThat(List.of(room.poll(), room.poll(), room.poll())).containsExactly(tick, REQUEST, pipe);
        assertThat(room.poll()).isNull();
    }

    @Test
    void rejects_asks_beyond_the_limit_but_accepts_tells() {
        room.offer(new InternalInput(Input.OwnWork.CONTINUATION));
        for (int i = 0; i < Stash.MAX_REQUESTS; i++) {
            assertThat(room.offer(ASKED)).isTrue();
        }

        assertThat(room.offer(ASKED)).isFalse();
        assertThat(room.offer(REQUEST)).isTrue();
        assertThat(room.offer(new InternalInput(Input.OwnWork.PIPE_RESULT))).isTrue();
        room.poll();
        assertThat(room.offer(ASKED)).isFalse();
        room.poll();
        assertThat(room.offer(ASKED)).isTrue();
        assertThat(room.requestCount()).isEqualTo(Stash.MAX_REQUESTS + 1);
    }

    /** A caller that expects a reply. */
    private enum Asking implements ReplyTo {
        SOMEBODY;

        @Override
        public long correlationId() {
            return 1;
        }

        @Override
        public long remainingMillis() {
            return -1;
        }

        @Override
        public void markSentTo(NodeId node) {}

        @Override
        public boolean isFinished() {
            return false;
        }

        @Override
        public void reply(Class<?> request, @Nullable Object value) {}

        @Override
        public void replyEncoded(dev.muster.entities.foundation.request.EncodedReply answer) {}

        @Override
        public void fail(ReplyStatus status, String text) {}

        @Override
        public void requestRetry(RequestDelivery request, String text) {}

        @Override
        public boolean isOneWay() {
            return false;
        }
    }
}
