package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class VisitLedgerTest {
    private final VisitLedger ledger = new VisitLedger();

    @Test
    void late_replies_and_other_visitors_clicks_are_no_loss() {
        LongStream.of(41, 45, 42).forEach(ledger::recordAcknowledged);

        assertThat(ledger.tally().lost()).isZero();
    }

    @Test
    void a_counter_that_falls_back_has_lost_clicks() {
        LongStream.of(1, 2, 3, 2, 3, 4).forEach(ledger::recordAcknowledged);

        assertThat(ledger.tally().lost()).isEqualTo(2);
    }
}
