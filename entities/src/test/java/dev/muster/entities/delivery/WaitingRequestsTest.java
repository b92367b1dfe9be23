package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.delivery.DeliveryEntry.WaitingRequest;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

class WaitingRequestsTest {
    private final WaitingRequests waiting = new WaitingRequests();

    @Test
    void a_request_that_reaches_the_next_owner_early_overtakes_only_older_ones() {
        List.of(10L, 20L, 30L).forEach(id -> waiting.addHandedBack(id, 1000, false));

        assertThat(waiting.overtakenByRequest(waiting.find(20)))
                .extracting(WaitingRequest::id)
                .containsExactly(10L);
    }

    @Test
    void own_work_overtakes_an_erasure_only_after_a_later_request_has_deferred_its_reply() {
        waiting.addErasure(10, WaitingRequests.NEVER);
        assertThat(waiting.overtakenByOwnWork()).isEmpty();

        waiting.onReplyDeferred(null);

        assertThat(waiting.overtakenByOwnWork()).hasSize(1);
    }

    @Test
    void an_ask_that_has_timed_out_leaves_no_entry_for_an_equal_one() {
        waiting.addErasure(10, 1000);

        waiting.removeExpired(1000);

        assertThat(waiting.find(10)).isNull();
    }

    @Test
    void entries_survive_their_encoding() {
        WaitingRequest entry = new WaitingRequest(1, -1, WaitingRequests.NEVER, true);
        DeliveryRecord stored = new DeliveryRecord(0, List.of(), List.of(entry, entry.ended()));
        FrameWriter out = new FrameWriter(1);

        DeliveryRecordCodec.write(stored, out);

        assertThat(DeliveryRecordCodec.read(new FrameReader(out.toBytes(), 1))).isEqualTo(stored);
    }
}
