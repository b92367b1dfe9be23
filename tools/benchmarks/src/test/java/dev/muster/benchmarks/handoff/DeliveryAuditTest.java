package dev.muster.benchmarks.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeliveryAuditTest {
    private static final long[][] SENT = {{4, 4}, {4, 4}};

    @TempDir
    private Path folder;

    @Test
    void reports_no_faults_when_all_messages_arrive_once_and_in_order() {
        DeliveryAudit audit = DeliveryAudit.of(SENT, complete());

        assertThat(audit).isEqualTo(new DeliveryAudit(16, 0, 0, 0, 1, 1));
    }

    @Test
    void a_gap_is_a_lost_message() {
        List<Arrival> arrivals = complete();
        arrivals.remove(2);

        DeliveryAudit audit = DeliveryAudit.of(SENT, arrivals);

        assertThat(audit.lost()).isEqualTo(1);
        assertThat(audit.duplicated() + audit.reordered()).isZero();
    }

    @Test
    void missing_trailing_messages_count_as_lost() {
        List<Arrival> arrivals = complete();
        arrivals.removeIf(arrival -> arrival.sequence() > 2);

        assertThat(DeliveryAudit.of(SENT, arrivals).lost()).isEqualTo(8);
    }

    @Test
    void a_swap_is_one_message_out_of_order() {
        List<Arrival> arrivals = complete();
        Arrival second = arrivals.get(1);
        Arrival third = arrivals.get(2);
        arrivals.set(1, at(second, third.arrivedNanos()));
        arrivals.set(2, at(third, second.arrivedNanos()));

        DeliveryAudit audit = DeliveryAudit.of(SENT, arrivals);

        assertThat(audit.reordered()).isEqualTo(1);
        assertThat(audit.lost() + audit.duplicated()).isZero();
    }

    @Test
    void a_duplicate_is_counted_and_does_not_hide_a_loss() {
        List<Arrival> arrivals = complete();
        arrivals.set(3, at(arrivals.get(0), arrivals.get(3).arrivedNanos()));

        DeliveryAudit audit = DeliveryAudit.of(SENT, arrivals);

        assertThat(audit.duplicated()).isEqualTo(1);
        assertThat(audit.lost()).isEqualTo(1);
        assertThat(audit.reordered()).isZero();
    }

    @Test
    void logs_of_several_nodes_can_be_merged_in_any_order() {
        List<Arrival> arrivals = complete();
        Collections.reverse(arrivals);

        assertThat(DeliveryAudit.of(SENT, arrivals)).isEqualTo(new DeliveryAudit(16, 0, 0, 0, 1, 1));
    }

    @Test
    void stall_is_the_longest_delivery_time() {
        List<Arrival> arrivals = complete();
        Arrival last = arrivals.get(arrivals.size() - 1);
        arrivals.set(arrivals.size() - 1, at(last, last.sentNanos() + 250_000_000));

        assertThat(DeliveryAudit.of(SENT, arrivals).stallMaxMillis()).isEqualTo(250);
    }

    @Test
    void arrival_log_round_trips() throws Exception {
        ArrivalLog log = ArrivalLog.create(folder.resolve("log"));

        log.onArrival("e12", 1, 34, 56);
        log.onArrival("e12", 0, 35, 57);

        assertThat(ArrivalLog.read(folder.resolve("log")))
                .extracting(Arrival::sender, Arrival::entity, Arrival::sequence, Arrival::sentNanos)
                .containsExactly(tuple(1, 12, 34L, 56L), tuple(0, 12, 35L, 57L));
        assertThat(log.messageCount()).isEqualTo(2);
        assertThat(log.distinctEntityCount()).isEqualTo(1);
    }

    private static List<Arrival> complete() {
        List<Arrival> arrivals = new ArrayList<>();
        for (int sender = 0; sender < 2; sender++) {
            for (int entity = 0; entity < 2; entity++) {
                for (long sequence = 1; sequence <= 4; sequence++) {
                    long sentNanos = sequence * 10_000_000;
                    arrivals.add(new Arrival(sender, entity, sequence, sentNanos, sentNanos + 1_000_000));
                }
            }
        }
        return arrivals;
    }

    private static Arrival at(Arrival arrival, long arrivedNanos) {
        return new Arrival(arrival.sender(), arrival.entity(), arrival.sequence(), arrival.sentNanos(), arrivedNanos);
    }
}
