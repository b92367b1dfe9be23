package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StoreAccessTableTest {
    private static final String TYPE = "Cart";
    private static final List<String> HOSTS = List.of("a", "b", "c");

    private final StoreAccessTable table = new StoreAccessTable();
    private final List<String> evacuations = new ArrayList<>();
    /** Overflows during each test. */
    private long nowNanos = Long.MAX_VALUE - Duration.ofSeconds(10).toNanos();

    @Test
    void a_joining_host_gets_no_shards_and_makes_no_member_probe_the_store() {
        table.onReport("a", StoreAccessReport.joining(List.of(TYPE), 1).blockedTypes(), nowNanos);

        assertThat(avoided()).containsExactly("a");
        assertThat(table.hasBlockedHost(nowNanos)).isFalse();
    }

    @Test
    void a_host_that_alone_has_lost_the_store_is_evacuated_once() {
        report(100, "a", "bc");

        assertThat(evacuations).containsExactly("a");
    }

    @Test
    void a_host_gets_no_new_shards_from_its_first_report() {
        report(1, "a", "");

        assertThat(avoided()).containsExactly("a");
    }

    @Test
    void an_unready_host_gets_no_shards_and_does_not_pause_the_others() {
        table.onUnready("a", nowNanos);

        assertThat(avoided()).containsExactly("a");
        assertThat(table.hasBlockedHost(nowNanos)).isFalse();
    }

    @Test
    void unready_hosts_get_shards_if_the_only_other_one_has_lost_the_store() {
        report(1, "a", "");
        table.onUnready("b", nowNanos);
        table.onUnready("c", nowNanos);

        assertThat(avoided()).containsExactly("a");
    }

    @Test
    void brief_faults_do_not_add_up() {
        report(15, "a", "bc");
        report(1, "", "abc");
        report(15, "a", "bc");

        assertThat(evacuations).isEmpty();
    }

    @Test
    void an_outage_that_hosts_enter_and_leave_at_different_times_moves_nothing() {
        report(15, "a", "bc");
        report(100, "abc", "");
        report(15, "ab", "c");
        report(5, "", "abc");

        assertThat(evacuations).isEmpty();
    }

    @Test
    void a_silent_peer_is_no_evidence() {
        report(15, "a", "bc");
        report(100, "a", "");

        assertThat(evacuations).isEmpty();
    }

    @Test
    void a_peer_that_does_not_host_the_type_is_no_evidence() {
        report(100, "ab", "c");

        assertThat(table.hostsToEvacuate(TYPE, List.of("a", "b"), nowNanos)).isEmpty();
    }

    @Test
    void a_type_that_stores_nothing_is_not_affected() {
        report(100, "a", "bc");

        assertThat(table.hostsToEvacuate("Session", HOSTS, nowNanos)).isEmpty();
        assertThat(table.hostsToAvoid("Session", HOSTS, nowNanos)).isEmpty();
    }

    @Test
    void shards_are_still_allocated_when_all_hosts_have_lost_the_store() {
        report(100, "abc", "");

        assertThat(avoided()).isEmpty();
    }

    @Test
    void every_fault_restarts_the_delay_before_an_evacuated_host_returns() {
        report(21, "a", "bc");
        report(25, "", "");
        report(1, "a", "bc");

        report(29, "", "");
        assertThat(avoided()).containsExactly("a");
        report(1, "", "");
        assertThat(avoided()).isEmpty();
    }

    @Test
    void an_evacuated_host_returns_early_if_it_is_the_only_one_with_the_store() {
        report(21, "a", "bc");
        report(1, "bc", "a");

        assertThat(avoided()).containsExactly("b", "c");
    }

    @Test
    void a_new_node_does_not_inherit_the_fault_of_its_address() {
        report(21, "a", "bc");

        table.onMemberRemoved("a");

        assertThat(avoided()).isEmpty();
    }

    /** Delivers a report every second from the hosts that the letters name. */
    private void report(int seconds, String lost, String reached) {
        for (int second = 0; second < seconds; second++) {
            nowNanos += Duration.ofSeconds(1).toNanos();
            HOSTS.stream().filter(lost::contains).forEach(host -> table.onReport(host, List.of(TYPE), nowNanos));
            HOSTS.stream().filter(reached::contains).forEach(host -> table.onReport(host, List.of(), nowNanos));
            table.hostsToEvacuate(TYPE, HOSTS, nowNanos).stream()
                    .filter(table::markEvacuated)
                    .forEach(evacuations::add);
        }
    }

    private List<String> avoided() {
        return table.hostsToAvoid(TYPE, HOSTS, nowNanos);
    }
}
