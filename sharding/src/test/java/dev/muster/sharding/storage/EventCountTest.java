package dev.muster.sharding.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.delivery.LedgerEntry;
import dev.muster.sharding.delivery.LedgerPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EventCountTest {
    @Test
    void a_journal_of_only_events_keeps_exactly_that_many_and_stores_no_checkpoints() {
        EventCount count = EventCount.restore(100, 1000, LedgerPart.NOTHING);

        count.add(1001, true);

        assertThat(count.deletableTo()).isEqualTo(901);
        assertThat(count.addTo(LedgerPart.NOTHING)).isEqualTo(LedgerPart.NOTHING);
    }

    @Test
    void ledger_entries_do_not_push_events_out() {
        EventCount count = new EventCount(100, 0);

        IntStream.rangeClosed(1, 170).forEach(number -> count.add(number, number <= 20));

        assertThat(count.deletableTo()).isZero();
    }

    @Test
    void ledger_entries_before_the_first_event_can_be_deleted() {
        EventCount count = new EventCount(100, 0);
        IntStream.rangeClosed(1, 50).forEach(number -> count.add(number, false));
        assertThat(count.deletableTo()).isEqualTo(50);

        IntStream.rangeClosed(51, 70).forEach(number -> count.add(number, number == 60));

        assertThat(count.deletableTo()).isEqualTo(59);
    }

    @Test
    void an_older_snapshot_with_a_ledger_is_not_assumed_to_contain_events() {
        LedgerPart ledger = new LedgerPart(0, List.of(), List.of(new LedgerEntry.Life(1, 1)));
        EventCount count = EventCount.restore(10, 500, ledger);

        IntStream.rangeClosed(501, 509).forEach(number -> count.add(number, true));
        assertThat(count.deletableTo()).isZero();

        count.add(510, true);
        assertThat(count.deletableTo()).isEqualTo(500);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 7, 100, 400})
    void random_journals_keep_enough_events_across_restarts_and_few_more(int kept) {
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            double share = seed % 5 == 0 ? 1 : random.nextDouble();
            List<Integer> events = new ArrayList<>();
            EventCount count = new EventCount(kept, 0);
            for (int number = 1; number <= 2000; number++) {
                boolean isEvent = random.nextDouble() < share;
                count.add(number, isEvent);
                if (isEvent) {
                    events.add(number);
                }
                if (random.nextInt(50) == 0) {
                    long deletedTo = count.deletableTo();
                    LedgerPart snapshot = count.addTo(LedgerPart.NOTHING);
                    count = EventCount.restore(kept, number, snapshot);

                    assertThat(events.stream()
                                    .filter(event -> event > deletedTo)
                                    .count())
                            .as("seed %d", seed)
                            .isBetween((long) Math.min(kept, events.size()), kept + kept / 20L);
                    assertThat(snapshot.entries()).hasSizeLessThan(45);
                    assertThat(EventCount.removeFrom(snapshot)).isEqualTo(LedgerPart.NOTHING);
                }
            }
        }
    }
}
