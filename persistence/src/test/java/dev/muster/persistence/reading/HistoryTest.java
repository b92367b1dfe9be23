package dev.muster.persistence.reading;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.History.Restore;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class HistoryTest {
    private static final History MONDAY = History.ORIGINAL.after(new Restore(0xa000, 10));
    private static final History FRIDAY = MONDAY.after(new Restore(0xb000, 20));

    @Test
    void an_event_keeps_its_key_and_offset_through_later_restores() {
        assertThat(FRIDAY.qualify(eventAt(10, 0), false)).isEqualTo(eventAt(10, 0));
        assertThat(FRIDAY.qualify(eventAt(20, 0), false)).isEqualTo(MONDAY.qualify(eventAt(20, 0), false));
        assertThat(FRIDAY.qualify(eventAt(20, 0), false).key()).isEqualTo("Order|17#3@a000");
        assertThat(FRIDAY.qualify(eventAt(21, 0), false).key()).isEqualTo("Order|17#3@b000");
    }

    @Test
    void an_event_that_is_repeated_at_a_new_position_keeps_its_key() {
        assertThat(MONDAY.qualify(eventAt(11, 0x9fff), true).key()).isEqualTo("Order|17#3");
    }

    @Test
    void an_offset_is_valid_only_up_to_the_backup() {
        assertThat(FRIDAY.resolve(MONDAY.qualify(offset(20)))).isEqualTo(offset(20));
        assertThat(FRIDAY.resolve(EventOffset.START)).isEqualTo(EventOffset.START);
        assertThatThrownBy(() -> FRIDAY.resolve(MONDAY.qualify(offset(21)))).hasMessageContaining("ahead of the store");
    }

    @Test
    void a_second_restore_of_one_backup_refuses_the_offsets_of_the_first() {
        History again = History.ORIGINAL.after(new Restore(0xc000, 10));

        assertThatThrownBy(() -> again.resolve(MONDAY.qualify(offset(11)))).hasMessageContaining("ahead of the store");
    }

    @Test
    void the_stored_form_stays_readable() {
        assertThat(FRIDAY.toText()).isEqualTo("40960 10\n45056 20");
        assertThat(History.parse("40960 10\n45056 20 later")).isEqualTo(FRIDAY);
    }

    private static EventOffset offset(long position) {
        return new EventOffset(position + "@store");
    }

    private static EntityEvent<String> eventAt(long position, long millis) {
        return new EntityEvent<>("Order|17", 3, Instant.ofEpochMilli(millis), offset(position), "placed");
    }
}
