package dev.muster.testkit.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import java.io.ByteArrayOutputStream;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClusterMonitorTest {
    private static final String ENTITY = "Account [a]";

    private final ClusterMonitor monitor = new ClusterMonitor(0);

    private void report(String node, String entity, long firstSecond, long lastSecond) {
        ByteArrayOutputStream batch = new ByteArrayOutputStream();
        new ActiveSpan(entity, TimeUnit.SECONDS.toNanos(firstSecond), TimeUnit.SECONDS.toNanos(lastSecond))
                .writeTo(batch);
        monitor.onReport(node, 0, new NodeReport.Spans(batch.toByteArray()));
    }

    @Test
    void successive_instances_and_different_entities_do_not_overlap() {
        report("n1", ENTITY, 1, 2);
        report("n2", ENTITY, 5, 9);
        report("n1", ENTITY, 1, 4);
        report("n3", "Account [b]", 1, 9);

        assertThat(monitor.firstOverlap()).isEmpty();
    }

    @Test
    void an_instance_that_acts_after_a_single_turn_of_its_successor_overlaps() {
        report("n1", ENTITY, 1, 2);
        report("n2", ENTITY, 6, 5);
        report("n1", ENTITY, 1, 7);

        assertThat(monitor.firstOverlap())
                .contains("Account [a] had two owners: it had effects on n2 from 6.000 s to 6.000 s,"
                        + " and on n1 from 1.000 s to 7.000 s");
    }

    @Test
    void a_pause_between_the_lease_check_and_the_reading_of_the_clock_is_no_overlap() {
        report("n2", ENTITY, 5, 20);
        report("n1", ENTITY, 10, 1);

        assertThat(monitor.firstOverlap()).isEmpty();
    }

    @Test
    void a_stale_instance_is_found_after_its_span_has_been_forgotten() {
        report("n1", ENTITY, 1, 2);
        for (int index = 0; index < ClusterMonitor.MAX_ENTITIES; index++) {
            report("n2", "Other [" + index + "]", 3, 4);
        }
        for (int index = 0; index <= ClusterMonitor.MAX_SPANS_PER_ENTITY; index++) {
            report("n2", ENTITY, 10 + 2L * index, 11 + 2L * index);
        }
        assertThat(monitor.firstOverlap()).isEmpty();

        report("n1", ENTITY, 1, 100);

        assertThat(monitor.firstOverlap()).isPresent();
    }

    @Test
    void the_first_exception_is_the_earliest_and_not_the_first_to_arrive() {
        monitor.onReport("n1", 20, new NodeReport.Thrown("Account [b]", "later"));
        monitor.onReport("n2", 10, new NodeReport.Thrown(ENTITY, "earliest"));
        monitor.onReport("n3", 30, new NodeReport.Thrown("Account [c]", "latest"));

        assertThat(monitor.firstException()).contains("Account [a] on n2 threw earliest");
    }

    @Test
    void a_call_that_a_fault_has_failed_is_not_an_exception_of_the_application() {
        Throwable unavailable = EntityException.of(FailureReason.UNAVAILABLE, RequestOutcome.NOT_APPLIED, "no lease");

        assertThat(NodeReporter.isCausedByFault(new CompletionException(unavailable)))
                .isTrue();
        assertThat(NodeReporter.isCausedByFault(new IllegalStateException("a bug")))
                .isFalse();
    }
}
