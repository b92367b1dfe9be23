package dev.muster.benchmarks.manynodes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class LedgerTest {
    private static final int ENTITY = 7;

    @Test
    void accepts_replies_in_any_order() {
        assertThat(ledgerOf(2, 3, 1).findWrongEntities(Map.of(ENTITY, 3L))).isEmpty();
    }

    @Test
    void accepts_an_entity_that_was_never_incremented() {
        assertThat(ledgerOf().findWrongEntities(Map.of(ENTITY, 0L))).isEmpty();
    }

    @Test
    void finds_a_lost_write() {
        assertThat(ledgerOf(1, 2).findWrongEntities(Map.of(ENTITY, 1L))).containsExactly(ENTITY);
    }

    @Test
    void finds_a_write_that_was_applied_twice() {
        assertThat(ledgerOf(1, 3).findWrongEntities(Map.of(ENTITY, 3L))).containsExactly(ENTITY);
    }

    @Test
    void finds_a_repeated_reply_although_the_total_equals_the_number_of_replies() {
        assertThat(ledgerOf(1, 1, 3).findWrongEntities(Map.of(ENTITY, 3L))).containsExactly(ENTITY);
    }

    @Test
    void finds_a_write_that_no_caller_made() {
        assertThat(ledgerOf().findWrongEntities(Map.of(ENTITY, 1L))).containsExactly(ENTITY);
    }

    @Test
    void finds_an_incremented_entity_without_a_total() {
        assertThat(ledgerOf(1).findWrongEntities(Map.of())).containsExactly(ENTITY);
    }

    private static Ledger ledgerOf(long... replies) {
        Ledger ledger = new Ledger();
        for (long reply : replies) {
            ledger.recordReply(ENTITY, reply);
        }
        return ledger;
    }
}
