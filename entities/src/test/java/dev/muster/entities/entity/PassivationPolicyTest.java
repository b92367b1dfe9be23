package dev.muster.entities.entity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EvictionOrder;
import dev.muster.sharding.Remember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("extended")
class PassivationPolicyTest {
    private static final long IDLE = 1000;
    private static final long HALF_LIFE = 250;
    /** Just before the clock wraps. */
    private static final long START = Long.parseLong("" + (Long.MAX_VALUE - 500));

    private long now = START;

    private PassivationPolicy<Guest> passivation = with(3, EvictionOrder.LEAST_RECENTLY_USED);

    /** A stub of an active entity. */
    private static final class Guest implements Evictable {
        final String name;
        long lastUsedNanos;
        int uses;
        boolean isSettled = true;
        int looks;

        Guest(String name) {
            this.name = name;
        }

        void use(long nowNanos) {
            lastUsedNanos = nowNanos;
            uses++;
        }

        @Override
        public long lastUsedNanos() {
            return lastUsedNanos;
        }

        @Override
        public int uses() {
            return uses;
        }

        @Override
        public boolean isEvictable() {
            looks++;
            return isSettled;
        }

        @Override
        public String toString() {
            return name;
        }
    }

    @Test
    void an_idle_entity_is_evicted_once() {
        Guest early = present("early").entity;
        now += 400;
        present("late");
        now = START + IDLE - 1;
        assertThat(passivation.sweep(now)).isEmpty();

        now = START + IDLE;

        assertThat(passivation.sweep(now)).containsExactly(early);
        assertThat(passivation.sweep(now + 1)).isEmpty();
        assertThat(passivation.trackedCount()).isEqualTo(1);
    }

    @Test
    void a_request_since_the_last_sample_keeps_the_entity_active() {
        Guest fed = present("fed").entity;
        fed.use(START + 900);

        assertThat(passivation.sweep(START + IDLE)).isEmpty();
        assertThat(passivation.sweep(START + 900 + IDLE)).containsExactly(fed);
    }

    @Test
    void remembered_entities_are_never_evicted() {
        EntitySettings settings =
                EntitySettings.defaults().withRemember(Remember.ENTITIES).withCapacity(1);
        passivation = new PassivationPolicy<>(PassivationLimits.of(settings), now);
        present("first");

        assertThat(passivation.sweep(now + Duration.ofDays(10000).toNanos())).isEmpty();
        present("second");
        assertThat(passivation.evictOverCapacity(now)).isEmpty();
    }

    @Test
    void the_limits_come_from_the_settings() {
        EntitySettings settings = EntitySettings.defaults()
                .withPassivateAfter(Duration.ofSeconds(4))
                .withCapacity(7)
                .withEvictionOrder(EvictionOrder.LEAST_FREQUENTLY_USED);

        assertThat(PassivationLimits.of(settings))
                .isEqualTo(
                        new PassivationLimits(4_000_000_000L, 7, EvictionOrder.LEAST_FREQUENTLY_USED, 1_000_000_000L));
    }

    @Test
    void nothing_is_evicted_below_the_capacity() {
        present("a");
        present("b");
        present("c");

        assertThat(passivation.evictOverCapacity(now)).isEmpty();
    }

    @Test
    void evicts_the_least_recently_used_entity() {
        Guest first = present("first").entity;
        Guest second = present("second").entity;
        present("third");
        first.use(++now);
        present("fourth");

        assertThat(passivation.evictOverCapacity(++now)).containsExactly(second);
        assertThat(passivation.evictOverCapacity(++now))
                .as("who leaves is not counted")
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource(EvictionOrder.class)
    void an_entity_that_is_not_evictable_is_skipped(EvictionOrder order) {
        passivation = with(1, order);
        Guest coming = present("coming").entity;
        coming.isSettled = false;
        Guest other = present("other").entity;
        present("last").entity.isSettled = false;

        assertThat(passivation.evictOverCapacity(now)).containsExactly(other);
        assertThat(passivation.sweep(now + IDLE)).isEmpty();
        coming.isSettled = true;
        assertThat(passivation.sweep(now + IDLE)).containsExactly(coming);
    }

    @ParameterizedTest
    @EnumSource(EvictionOrder.class)
    void many_entities_that_are_not_evictable_do_not_hold_up_eviction(EvictionOrder order) {
        passivation = with(1000, order);
        List<Guest> busy = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            busy.add(present("busy " + i).entity);
        }
        busy.forEach(guest -> guest.isSettled = false);

        for (int i = 0; i < 1000; i++) {
            present("guest " + i);
            passivation.evictOverCapacity(now);
        }

        assertThat(passivation.trackedCount()).isEqualTo(1000);
        assertThat(busy.stream().mapToInt(guest -> guest.looks).sum())
                .isLessThanOrEqualTo(500 + 500 * PassivationPolicy.PINNED_CHECKS_PER_ACTIVATION);
    }

    @ParameterizedTest
    @EnumSource(EvictionOrder.class)
    void eviction_keeps_up_with_a_flood_of_entities_that_are_busy_at_first(EvictionOrder order) {
        passivation = with(100, order);
        List<Guest> flood = new ArrayList<>();

        for (int i = 0; i < 10_000; i++) {
            flood.add(present("guest " + i).entity);
            flood.get(i).isSettled = false;
            if (i >= 500) {
                flood.get(i - 500).isSettled = true;
            }
            passivation.evictOverCapacity(now);

            assertThat(passivation.trackedCount()).isLessThan(600);
        }
    }

    @Test
    void an_entity_that_was_not_evictable_can_be_removed() {
        EvictionEntry<Guest> busy = present("busy");
        busy.entity.isSettled = false;
        passivation.sweep(now + IDLE);

        passivation.remove(busy);
        busy.entity.isSettled = true;

        assertThat(passivation.trackedCount()).isZero();
        assertThat(passivation.sweep(now + IDLE)).isEmpty();
    }

    @Test
    void eviction_is_canceled_if_the_entity_has_started_work_since() {
        EvictionEntry<Guest> piping = present("piping");
        EvictionEntry<Guest> used = present("used");
        EvictionEntry<Guest> idle = present("idle");
        now = START + IDLE;
        assertThat(passivation.sweep(now)).hasSize(3);
        piping.entity.isSettled = false;
        used.entity.use(now);

        assertThat(passivation.tryCancelEviction(piping, now)).isTrue();
        assertThat(passivation.tryCancelEviction(used, now)).isTrue();
        assertThat(passivation.tryCancelEviction(idle, now)).isFalse();
        assertThat(passivation.trackedCount()).isEqualTo(2);
        assertThat(passivation.sweep(now + IDLE)).containsExactly(used.entity);
    }

    @Test
    void an_entity_used_since_its_selection_is_still_evicted_at_capacity() {
        passivation = with(1, EvictionOrder.LEAST_RECENTLY_USED);
        EvictionEntry<Guest> first = present("first");
        now++;
        present("second");
        assertThat(passivation.evictOverCapacity(now)).containsExactly(first.entity);
        first.entity.use(++now);

        assertThat(passivation.tryCancelEviction(first, now)).isFalse();
    }

    @Test
    void removing_an_entity_is_idempotent() {
        EvictionEntry<Guest> entry = present("a");

        passivation.remove(entry);
        passivation.remove(entry);

        assertThat(passivation.trackedCount()).isZero();
        assertThat(passivation.sweep(START + IDLE)).isEmpty();
    }

    @Test
    void a_sweep_samples_a_bounded_number_of_entities() {
        passivation = with(10_000_000, EvictionOrder.LEAST_RECENTLY_USED);
        List<Guest> crowd = new ArrayList<>();
        for (int i = 0; i < 2 * PassivationPolicy.MAX_SAMPLES_PER_SWEEP + 10; i++) {
            crowd.add(present("guest " + i).entity);
        }

        assertThat(passivation.sweep(START + IDLE))
                .isEqualTo(crowd.subList(0, PassivationPolicy.MAX_SAMPLES_PER_SWEEP));
        assertThat(crowd.stream().mapToInt(guest -> guest.looks).sum())
                .isEqualTo(PassivationPolicy.MAX_SAMPLES_PER_SWEEP);
        assertThat(passivation.sweep(START + IDLE)).hasSize(PassivationPolicy.MAX_SAMPLES_PER_SWEEP);
        assertThat(passivation.sweep(START + IDLE)).hasSize(10);
    }

    @ParameterizedTest
    @EnumSource(EvictionOrder.class)
    void evicts_the_least_used_sampled_entity_when_all_are_busy(EvictionOrder order) {
        passivation = with(200, order);
        List<Guest> crowd = new ArrayList<>();
        for (int i = 0; i <= 200; i++) {
            crowd.add(present("guest " + i).entity);
        }
        crowd.forEach(guest -> guest.use(++now));
        crowd.get(0).use(++now);

        assertThat(passivation.evictOverCapacity(++now)).containsExactly(crowd.get(1));
        assertThat(crowd.stream().mapToInt(guest -> guest.looks).sum())
                .isLessThanOrEqualTo(2 * PassivationPolicy.MAX_SAMPLES_PER_ACTIVATION);
    }

    @Test
    void evicts_the_least_frequently_used_entity() {
        passivation = with(3, EvictionOrder.LEAST_FREQUENTLY_USED);
        Guest often = present("often").entity;
        Guest twice = present("twice").entity;
        for (int i = 0; i < 5; i++) {
            often.use(++now);
        }
        twice.use(++now);
        Guest once = present("once").entity;
        present("new");

        assertThat(passivation.evictOverCapacity(++now)).containsExactly(once);
        present("newer");
        assertThat(passivation.evictOverCapacity(++now)).hasSize(1).doesNotContain(often, twice);
    }

    @Test
    void old_frequent_use_is_evicted_before_recent_use() {
        passivation = with(1, EvictionOrder.LEAST_FREQUENTLY_USED);
        Guest star = present("star").entity;
        for (int i = 0; i < 7; i++) {
            star.use(now);
        }
        passivation.sweep(now);

        now += 2 * HALF_LIFE;
        Guest riser = present("riser").entity;
        assertThat(passivation.evictOverCapacity(now)).as("8 uses count as 2").containsExactly(riser);

        now += HALF_LIFE;
        passivation.sweep(now);
        Guest heir = guest("heir");
        heir.use(now);
        passivation.add(heir);
        assertThat(passivation.evictOverCapacity(now))
                .as("as 1, and 2 are more")
                .containsExactly(star);
    }

    @Test
    void the_order_survives_thousands_of_half_lives() {
        passivation = new PassivationPolicy<>(
                new PassivationLimits(Long.MAX_VALUE, 2, EvictionOrder.LEAST_FREQUENTLY_USED, HALF_LIFE), now);
        EvictionEntry<Guest> old = present("old");
        old.entity.uses += 1000;
        passivation.sweep(now);
        for (int i = 0; i < 5000; i++) {
            now += HALF_LIFE;
            passivation.sweep(now);
        }
        present("new");
        present("newest").entity.use(now);

        assertThat(passivation.evictOverCapacity(now)).containsExactly(old.entity);
    }

    @Test
    void a_use_count_that_overflows_is_still_counted() {
        passivation = with(1, EvictionOrder.LEAST_FREQUENTLY_USED);
        Guest worn = guest("worn");
        worn.uses = -1;
        passivation.add(worn);
        for (int i = 0; i < 5; i++) {
            worn.use(++now);
        }
        Guest other = present("other").entity;

        assertThat(worn.uses).isEqualTo(4);
        assertThat(passivation.evictOverCapacity(++now)).containsExactly(other);
    }

    @Test
    void evicts_the_same_entities_as_exact_bookkeeping() {
        for (int seed = 0; seed < 300; seed++) {
            compareWithBookkeeper(seed, EvictionOrder.LEAST_RECENTLY_USED);
            compareWithBookkeeper(seed, EvictionOrder.LEAST_FREQUENTLY_USED);
        }
    }

    /**
     * Applies random uses of a few entities to both the policy and a reference model that sorts all entities for each
     * eviction.
     */
    private void compareWithBookkeeper(int seed, EvictionOrder order) {
        RandomGenerator random = new Random(seed);
        int capacity = 1 + random.nextInt(20);
        Comparator<Guest> byUse = Comparator.comparingLong(guest -> guest.lastUsedNanos);
        Comparator<Guest> reference = order == EvictionOrder.LEAST_RECENTLY_USED
                ? byUse
                : Comparator.<Guest>comparingInt(guest -> guest.uses).thenComparing(byUse);
        PassivationPolicy<Guest> machine =
                new PassivationPolicy<>(new PassivationLimits(Long.MAX_VALUE, capacity, order, 1 << 30), 0);
        Map<String, EvictionEntry<Guest>> present = new LinkedHashMap<>();
        for (int step = 1; step < 500; step++) {
            String name = "guest " + Math.min(random.nextInt(60), random.nextInt(60));
            if (present.containsKey(name) && random.nextInt(20) == 0) {
                machine.remove(present.remove(name));
            } else if (present.containsKey(name)) {
                present.get(name).entity.use(step);
            } else {
                Guest guest = new Guest(name);
                guest.use(step);
                List<Guest> expected = present.size() < capacity
                        ? List.of()
                        : present.values().stream()
                                .map(each -> each.entity)
                                .sorted(reference)
                                .limit(1)
                                .toList();
                guest.isSettled = false;
                present.put(name, machine.add(guest));

                List<Guest> named = machine.evictOverCapacity(step);

                assertThat(named).as("%s, seed %d, step %d", order, seed, step).isEqualTo(expected);
                guest.isSettled = true;
                named.forEach(leaving -> machine.remove(present.remove(leaving.name)));
            }
        }
    }

    private EvictionEntry<Guest> present(String name) {
        return passivation.add(guest(name));
    }

    private Guest guest(String name) {
        Guest guest = new Guest(name);
        guest.use(now);
        return guest;
    }

    private static PassivationPolicy<Guest> with(int capacity, EvictionOrder order) {
        return new PassivationPolicy<>(new PassivationLimits(IDLE, capacity, order, HALF_LIFE), START);
    }
}
