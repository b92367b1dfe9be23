package dev.muster.sharding.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.delivery.AgendaEntries.Entry;
import org.junit.jupiter.api.Test;

class AgendaTest {
    private final Agenda agenda = new Agenda();

    @Test
    void entities_come_in_the_order_of_their_times_and_not_before() {
        agenda.enter("late", 300);
        agenda.enter("early", 100);

        assertThat(agenda.take(99)).isNull();
        assertThat(agenda.take(300)).isEqualTo("early");
        assertThat(agenda.take(300)).isEqualTo("late");
        assertThat(agenda.take(300)).isNull();
    }

    @Test
    void an_entity_that_comes_sooner_anyway_need_not_be_stored() {
        assertThat(agenda.enter("a", 100)).isTrue();
        assertThat(agenda.enter("a", 200)).isFalse();
        assertThat(agenda.enter("a", 50)).isTrue();

        assertThat(agenda.nextMillis()).isEqualTo(50);
    }

    @Test
    void an_entity_that_was_woken_and_says_nothing_is_woken_again() {
        agenda.enter("a", 100);
        agenda.take(100);
        assertThat(agenda.woken(100)).isEqualTo(1);
        assertThat(agenda.enter("a", 5000))
                .as("what is stored has it come at once")
                .isFalse();

        assertThat(agenda.take(99 + Agenda.PATIENCE_MILLIS)).isNull();
        assertThat(agenda.take(100 + Agenda.PATIENCE_MILLIS)).isEqualTo("a");
    }

    @Test
    void one_that_says_nothing_in_time_or_fails_keeps_no_place_from_others() {
        agenda.enter("silent", 100);
        agenda.enter("broken", 100);
        agenda.take(100);
        agenda.take(100);
        agenda.failed("broken");
        assertThat(agenda.woken(99 + Agenda.PATIENCE_MILLIS)).isEqualTo(1);

        assertThat(agenda.woken(100 + Agenda.PATIENCE_MILLIS)).isZero();

        assertThat(agenda.size()).isEqualTo(2);
    }

    @Test
    void a_long_agenda_is_stored_as_a_whole_less_often() {
        assertThat(agenda.writesBetweenSnapshots()).isEqualTo(1000);

        for (int entity = 0; entity < 5000; entity++) {
            agenda.enter("e" + entity, 100);
        }

        assertThat(agenda.writesBetweenSnapshots()).isEqualTo(5000);
    }

    @Test
    void only_the_entity_itself_takes_its_entry_off() {
        agenda.enter("a", 100);
        agenda.take(100);

        assertThat(agenda.next("a", 900)).isTrue();
        assertThat(agenda.woken(100)).isZero();
        assertThat(agenda.all()).containsExactly(new Entry("a", 900));
        assertThat(agenda.next("a", Agenda.NEVER)).isTrue();
        assertThat(agenda.next("a", Agenda.NEVER)).isFalse();

        assertThat(agenda.size()).isZero();
    }
}
