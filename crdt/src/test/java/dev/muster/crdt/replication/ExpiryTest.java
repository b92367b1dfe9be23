package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.membership.MembershipEvent;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExpiryTest {
    private static final Key COUNTER = Handles.counter("kept/visits");

    private final SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 0);

    private void start(Duration timeToLive, int... numbers) {
        List<String> roles = new ArrayList<>(Crdts.roles(List.of("kept")));
        roles.addAll(Crdts.expiryRoles(Map.of("kept/", timeToLive, "kept/long/*", Duration.ofDays(1))));
        cluster.capabilities = MemberCapabilities.fromRoles(roles);
        IntStream.of(numbers).forEach(cluster::start);
        cluster.runFor(5 * SECOND);
    }

    private long valueAt(int number, Key key) {
        return cluster.node(number).store.counterSlot(key).value();
    }

    private int writeCountAt(int number) {
        return IntStream.range(0, Key.SHARDS)
                .map(shard -> cluster.node(number).store.shard(shard).size()
                        + cluster.node(number).store.shard(shard).replacementCount())
                .sum();
    }

    @Test
    void a_key_expires_after_its_last_write_on_every_node_and_in_the_log() {
        start(Duration.ofSeconds(20), 0, 1);
        cluster.node(1).store.counterSlot(COUNTER).add(3);
        for (int round = 0; round < 4; round++) {
            cluster.runFor(15 * SECOND);
            cluster.node(1).store.counterSlot(COUNTER).add(1);
            cluster.runFor(SECOND / 10);
            cluster.node(1).store.counterSlot(COUNTER).add(-1);
        }

        cluster.runFor(19 * SECOND);
        assertThat(valueAt(0, COUNTER)).isEqualTo(3);
        cluster.runFor(15 * SECOND);
        assertThat(List.of(writeCountAt(0), writeCountAt(1))).containsOnly(0);

        List.of(0, 1).forEach(cluster::crash);
        start(Duration.ofDays(1), 2);
        assertThat(writeCountAt(2)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"0, 3600", "1, 3600", "0, -3600", "1, -3600"})
    void a_clock_that_jumps_expires_nothing_early(int number, long seconds) {
        start(Duration.ofSeconds(60), 0, 1);
        cluster.node(1).store.counterSlot(COUNTER).add(3);
        cluster.runFor(20 * SECOND);

        cluster.node(number).clockJumpMillis = seconds * 1000;
        cluster.runFor(35 * SECOND);
        assertThat(List.of(valueAt(0, COUNTER), valueAt(1, COUNTER))).containsOnly(3L);

        cluster.node(1).store.counterSlot(COUNTER).add(1);
        cluster.runFor(20 * SECOND);
        cluster.node(number).clockJumpMillis = 0;
        cluster.runFor(35 * SECOND);
        assertThat(List.of(valueAt(0, COUNTER), valueAt(1, COUNTER))).containsOnly(4L);
    }

    @Test
    void another_node_s_write_counts_even_if_it_restores_the_value() {
        start(Duration.ofSeconds(20), 0, 1);
        cluster.node(0).store.counterSlot(COUNTER).add(1);
        cluster.runFor(15 * SECOND);
        CrdtStore other = cluster.node(1).store;
        other.resetCounter(other.counterSlot(COUNTER));
        other.counterSlot(COUNTER).add(1);

        cluster.runFor(19 * SECOND);

        assertThat(valueAt(0, COUNTER)).isEqualTo(1);
    }

    @Test
    void an_addition_that_is_removed_at_once_counts_as_a_write() {
        start(Duration.ofSeconds(20), 0, 1);
        Key key = new Key("kept/set", Key.Type.SET);
        DurableSchedule.add(cluster.node(0), key, 1);
        cluster.runFor(15 * SECOND);
        CrdtStore other = cluster.node(1).store;
        DurableSchedule.add(cluster.node(1), key, 2);
        other.update(key.shard(), shard -> AWSet.in(shard, key).removed(other.replica(), DurableSchedule.element(2)));

        cluster.runFor(19 * SECOND);

        assertThat(DurableSchedule.set(cluster.node(0), key).size()).isEqualTo(1);
    }

    @Test
    void neither_a_restart_of_all_nodes_nor_a_takeover_restarts_the_time() {
        start(Duration.ofSeconds(30), 0);
        cluster.node(0).store.counterSlot(COUNTER).add(3);
        cluster.runFor(18 * SECOND);
        cluster.crash(0);
        start(Duration.ofSeconds(30), 1);

        cluster.runFor(5 * SECOND);
        assertThat(valueAt(1, COUNTER)).isEqualTo(3);
        cluster.runFor(8 * SECOND);
        assertThat(valueAt(1, COUNTER)).isZero();
    }

    @Test
    void a_key_s_own_time_overrides_the_longest_prefix() {
        start(Duration.ofSeconds(5), 0, 1);
        List<Key> keys = Stream.of("kept/long/a", "kept/long/b", "kept/forever", "other/a", "other/b")
                .map(Handles::counter)
                .toList();
        CrdtStore store = cluster.node(1).store;
        keys.forEach(key -> store.counterSlot(key).add(1));
        store.setTimeToLive(keys.get(1), 5_000);
        store.setTimeToLive(keys.get(2), 0);
        store.setTimeToLive(keys.get(4), 5_000);

        cluster.runFor(15 * SECOND);

        assertThat(keys).map(key -> valueAt(0, key)).containsExactly(1L, 0L, 1L, 1L, 0L);
        assertThat(store.shard(keys.get(4).shard()).size()).isZero();
    }

    @Test
    void nothing_expires_while_a_member_is_unreachable() {
        start(Duration.ofSeconds(5), 0, 1);
        cluster.node(1).store.counterSlot(COUNTER).add(3);
        cluster.runFor(2 * SECOND);
        cluster.isolate(0);
        cluster.node(0).hears(new MembershipEvent.Unreachable(cluster.node(1).id));

        cluster.runFor(30 * SECOND);

        assertThat(valueAt(0, COUNTER)).isEqualTo(3);
    }

    @Test
    @Tag("chaos")
    void a_million_expired_keys_leave_no_memory_behind() {
        List<String> roles = new ArrayList<>(Crdts.roles(List.of()));
        roles.addAll(Crdts.expiryRoles(Map.of("user/", Duration.ofSeconds(2))));
        cluster.capabilities = MemberCapabilities.fromRoles(roles);
        CrdtStore store = cluster.start(0).store;
        long usedBytes = 0;
        for (int batch = 0; batch <= 20; batch++) {
            for (int user = 0; user < 25_000; user++) {
                store.counterSlot(Handles.counter("user/" + batch + "/" + user)).add(1);
                DurableSchedule.add(cluster.node(0), new Key("user/" + batch + "/cart/" + user, Key.Type.SET), user);
            }
            cluster.runFor(12 * SECOND);
            assertThat(writeCountAt(0)).isZero();
            usedBytes = batch == 0 ? usedBytes() : usedBytes;
        }

        assertThat(usedBytes() - usedBytes).isLessThan(8 << 20);
    }

    private static long usedBytes() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    @Test
    void a_key_that_was_stamped_by_a_clock_that_was_ahead_expires_on_time_after_the_correction() {
        Scanner scanner = new Scanner();
        scanner.scanFor(2, Duration.ofHours(1));

        scanner.scanFor(15, Duration.ZERO);
        assertThat(scanner.value()).isEqualTo(3);
        scanner.scanFor(1, Duration.ZERO);
        assertThat(scanner.value()).isZero();
    }

    @Test
    void a_clock_that_is_behind_for_a_while_does_not_make_a_key_expire_early() {
        Scanner scanner = new Scanner();
        scanner.scanFor(2, Duration.ZERO);
        scanner.scanFor(3, Duration.ofHours(-1));

        scanner.scanFor(10, Duration.ZERO);
        assertThat(scanner.value()).isEqualTo(3);
        scanner.scanFor(1, Duration.ZERO);
        assertThat(scanner.value()).isZero();
    }

    /** A single node with a counter that has a time to live of 15 seconds. */
    private static final class Scanner {
        private long nowNanos;
        private long wallMillis = 1_700_000_000_000L;
        private long clockErrorMillis;
        private final CrdtStore store = new CrdtStore(1, new HybridClock(60_000), () -> wallMillis + clockErrorMillis);
        private final KeyExpiry expiry = new KeyExpiry(1, store);

        Scanner() {
            store.counterSlot(COUNTER).add(3);
            store.flushCounters();
            store.setTimeToLive(COUNTER, 15_000);
        }

        void scanFor(int seconds, Duration clockError) {
            clockErrorMillis = clockError.toMillis();
            for (int second = 0; second < seconds; second++) {
                nowNanos += SECOND;
                wallMillis += 1000;
                expiry.tick(nowNanos);
            }
        }

        long value() {
            return store.counterSlot(COUNTER).value();
        }
    }
}
