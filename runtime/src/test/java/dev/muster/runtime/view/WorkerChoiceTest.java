package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.view.ViewStore.Progress;
import dev.muster.persistence.view.ViewStore.Table;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class WorkerChoiceTest {
    private static final TableName LOTS = new TableName("lots", "01", "Lot", "ours");

    private final WorkerChoice choice = new WorkerChoice();

    @Test
    void a_member_stands_in_from_a_stall_until_another_worker_commits() {
        list(0, tableAt(7, 1));
        list(19, tableAt(7, 2));
        list(38, tableAt(7, 2));
        assertThat(choice.shouldRun(LOTS, 1, false)).isFalse();

        list(39, tableAt(7, 2));
        assertThat(choice.shouldRun(LOTS, 2, false)).isFalse();
        assertThat(choice.shouldRun(LOTS, 1, false)).isTrue();

        list(42, tableAt(7, 3));
        assertThat(choice.shouldRun(LOTS, 1, false)).isTrue();
        assertThat(choice.shouldRun(LOTS, 1, true)).isFalse();
        assertThat(choice.shouldRun(LOTS, 1, false)).isFalse();
    }

    @Test
    void a_table_that_never_appears_has_stalled() {
        list(0);
        list(20);

        assertThat(choice.shouldRun(LOTS, 1, false)).isTrue();
        assertThat(choice.shouldRun(LOTS, -1, false)).isFalse();
    }

    @Test
    void the_first_member_keeps_its_worker_against_a_rival() {
        assertThat(choice.shouldRun(LOTS, 0, true)).isTrue();
    }

    @Test
    void a_replaced_table_is_reported_once() {
        assertThat(list(0)).isFalse();
        assertThat(list(1, tableAt(7, 1))).isFalse();
        assertThat(list(2, tableAt(8, 1))).isTrue();
        assertThat(list(3, tableAt(8, 2))).isFalse();
    }

    private boolean list(int second, Table... tables) {
        return choice.onListed(
                List.of(LOTS), List.of(tables), Duration.ofSeconds(second).toNanos());
    }

    private static Table tableAt(long id, long step) {
        return new Table(id, LOTS.text(), step, Progress.NONE, 0, 0);
    }
}
