package dev.muster.entities.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.membership.wire.FrameReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EventCounterTest {
    @Test
    void a_journal_of_only_events_keeps_exactly_that_many_and_stores_no_checkpoints() {
        EventCounter count = EventCounter.restore(100, 1000, DeliveryRecord.EMPTY);

        count.add(1001, true);

        assertThat(count.deletableUpTo()).isEqualTo(901);
        assertThat(count.addCheckpointsTo(DeliveryRecord.EMPTY)).isEqualTo(DeliveryRecord.EMPTY);
    }

    @Test
    void delivery_entries_do_not_count_toward_the_kept_events() {
        EventCounter count = new EventCounter(100, 0);

        IntStream.rangeClosed(1, 170).forEach(number -> count.add(number, number <= 20));

        assertThat(count.deletableUpTo()).isZero();
    }

    @Test
    void delivery_entries_before_the_first_event_can_be_deleted() {
        EventCounter count = new EventCounter(100, 0);
        IntStream.rangeClosed(1, 50).forEach(number -> count.add(number, false));
        assertThat(count.deletableUpTo()).isEqualTo(50);

        IntStream.rangeClosed(51, 70).forEach(number -> count.add(number, number == 60));

        assertThat(count.deletableUpTo()).isEqualTo(59);
    }

    @Test
    void an_older_snapshot_with_delivery_state_is_not_assumed_to_contain_events() {
        DeliveryRecord ledger = new DeliveryRecord(0, List.of(), List.of(new DeliveryEntry.Generation(1, 1)));
        EventCounter count = EventCounter.restore(10, 500, ledger);

        IntStream.rangeClosed(501, 509).forEach(number -> count.add(number, true));
        assertThat(count.deletableUpTo()).isZero();

        count.add(510, true);
        assertThat(count.deletableUpTo()).isEqualTo(500);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 7, 100, 400})
    void random_journals_keep_enough_events_across_restarts_and_few_more(int kept) {
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            double share = seed % 5 == 0 ? 1 : random.nextDouble();
            List<Integer> events = new ArrayList<>();
            EventCounter count = new EventCounter(kept, 0);
            for (int number = 1; number <= 2000; number++) {
                boolean isEvent = random.nextDouble() < share;
                count.add(number, isEvent);
                if (isEvent) {
                    events.add(number);
                }
                if (random.nextInt(50) == 0) {
                    long deletedTo = count.deletableUpTo();
                    DeliveryRecord snapshot = count.addCheckpointsTo(DeliveryRecord.EMPTY);
                    count = EventCounter.restore(kept, number, snapshot);

                    assertThat(events.stream()
                                    .filter(event -> event > deletedTo)
                                    .count())
                            .as("seed %d", seed)
                            .isBetween((long) Math.min(kept, events.size()), kept + kept / 20L);
                    assertThat(countCheckpoints(snapshot)).isLessThan(45);
                    assertThat(snapshot.withExtensions(snapshot.skipped())).isEqualTo(DeliveryRecord.EMPTY);
                }
            }
        }
    }

    private static int countCheckpoints(DeliveryRecord snapshot) {
        FrameReader pairs = snapshot.extensions().find(DeliveryRecord.EVENT_COUNTS);
        int numbers = 0;
        for (; pairs != null && pairs.remaining() > 0; numbers++) {
            pairs.readVarint();
        }
        return numbers / 2;
    }
}
