package dev.muster.entities.foundation.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.sharding.Update.GapReason;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class UpdateLogTest {
    private static final long EPOCH = 7;

    private final UpdateLog topic = UpdateLog.forTopic();

    UpdateLogTest() {
        topic.initEpoch(EPOCH);
    }

    @Test
    void a_topic_retains_ten_thousand_messages() {
        append(topic, 10_001, 1);

        assertThat(read(0).gap()).isEqualTo(GapReason.FELL_BEHIND);
        assertThat(read(0).after()).isEqualTo(1);
        assertThat(read(1).gap()).isNull();
    }

    @Test
    void a_topic_retains_a_message_for_a_minute() {
        append(topic, 1, 1);

        topic.trim(60_000);
        assertThat(read(0).entries()).hasSize(1);
        topic.trim(60_001);

        assertThat(read(0)).isEqualTo(new PollResult(EPOCH, 1, 1, 1, GapReason.FELL_BEHIND, List.of()));
    }

    @Test
    void a_result_ends_after_a_thousand_entries() {
        append(topic, 1500, 1);

        assertThat(read(0).upTo()).isEqualTo(1000);
        assertThat(read(0).head()).isEqualTo(1500);
        assertThat(read(1000).entries()).hasSize(500);
    }

    @Test
    void a_large_entry_is_the_only_one_of_its_result() {
        append(topic, 2, 60 << 10);
        append(topic, 2, 1 << 20);

        assertThat(read(0).upTo()).isEqualTo(2);
        assertThat(read(2).upTo()).isEqualTo(3);
    }

    @Test
    void a_position_beyond_the_head_is_unknown() {
        append(topic, 2, 1);

        assertThat(read(3).gap()).isEqualTo(GapReason.UNKNOWN_POSITION);
        assertThat(read(3).after()).isEqualTo(2);
    }

    @Test
    void events_before_the_latest_thousand_are_left_to_the_journal() {
        UpdateLog events = UpdateLog.forEvents(0, 10);

        append(events, 1001, 1);

        assertThat(events.read(new WatchKey(1, 0, 10, true))).isNull();
        assertThat(events.read(new WatchKey(1, 0, 11, true))).isNotNull();
    }

    @Test
    void an_event_larger_than_the_log_is_left_to_the_journal() {
        UpdateLog events = UpdateLog.forEvents(0, 0);

        append(events, 1, 300 << 10);

        assertThat(events.read(new WatchKey(1, 0, 0, true))).isNull();
    }

    @Test
    void a_topic_without_room_drops_its_oldest_messages_and_leaves_room_for_others() {
        MemoryBudget budget = new MemoryBudget(1 << 20);
        topic.chargeTo(budget);
        topic.setFollowed(true);

        append(topic, 1000, 1000);

        assertThat(read(0).gap()).isEqualTo(GapReason.FELL_BEHIND);
        assertThat(read(900).gap()).isNull();
        assertThat(budget.usedBytes()).isBetween(200_000L, 1L << 18);
    }

    @Test
    void many_logs_leave_room_for_subscriptions() {
        MemoryBudget budget = new MemoryBudget(1 << 20);

        for (int count = 0; count < 50; count++) {
            UpdateLog log = UpdateLog.forEvents(0, 0);
            log.chargeTo(budget);
            log.setFollowed(true);
            append(log, 300, 1000);
            log.trim(0);
        }

        assertThat(budget.room(MemoryUse.LIVE_UPDATES)).isGreaterThan(200_000);
    }

    @Test
    void a_followed_topic_keeps_a_message_without_room_until_it_is_trimmed() {
        MemoryBudget budget = new MemoryBudget(1 << 10);
        topic.chargeTo(budget);
        topic.setFollowed(true);

        append(topic, 1, 100_000);
        assertThat(read(0).entries()).hasSize(1);
        topic.trim(0);

        assertThat(read(0).gap()).isEqualTo(GapReason.FELL_BEHIND);
        assertThat(budget.usedBytes()).isZero();
    }

    private PollResult read(long position) {
        return Objects.requireNonNull(topic.read(new WatchKey(1, EPOCH, position, true)));
    }

    private static void append(UpdateLog log, int count, int bytes) {
        for (int index = 0; index < count; index++) {
            log.append(new EncodedValue("Value", new Cbor(new byte[bytes])), 0);
        }
    }
}
