package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class TourLeaseTest {
    private final List<String> effects = new CopyOnWriteArrayList<>();
    private final TourLease lease = new TourLease(Duration.ofHours(1), () -> effects.add("restore"));

    @Test
    void a_second_tour_can_neither_begin_nor_end_the_first() throws Exception {
        lease.begin("first");

        assertThatIllegalStateException().isThrownBy(() -> lease.begin("second"));
        lease.end("second");
        lease.performStep("first", () -> effects.add("cut"));

        assertThat(effects).containsExactly("restore", "cut");
    }

    @Test
    void a_step_that_arrives_after_the_end_is_refused() {
        lease.begin("tour");
        lease.end("tour");

        assertThatIllegalStateException().isThrownBy(() -> lease.performStep("tour", () -> effects.add("cut")));

        assertThat(effects).containsExactly("restore", "restore");
    }

    @Test
    void the_action_of_a_visitor_who_takes_over_is_not_undone() throws Exception {
        lease.begin("tour");

        lease.takeOver(() -> effects.add("cut"));
        lease.end("tour");

        assertThat(effects).containsExactly("restore", "cut");
    }

    @Test
    void a_tour_whose_page_is_gone_ends_by_itself() {
        TourLease shortLease = new TourLease(Duration.ofMillis(10), () -> effects.add("restore"));

        shortLease.begin("tour");

        await().untilAsserted(() -> assertThat(effects).containsExactly("restore", "restore"));
        assertThatIllegalStateException().isThrownBy(() -> shortLease.renew("tour"));
    }
}
