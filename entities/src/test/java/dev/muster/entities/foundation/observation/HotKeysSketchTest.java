package dev.muster.entities.foundation.observation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.within;

import dev.muster.sharding.HotEntity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
final class HotKeysSketchTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Duration HALF_LIFE = Duration.ofSeconds(30);
    /**
     * Messages recorded at one instant count as one second of traffic. This factor corrects for the decay during half
     * of that second, with a half-life of 30 seconds.
     */
    private static final double OF_ONE_SECOND = 1.0117;

    @Test
    void counts_of_skewed_traffic_are_never_too_low_and_stay_within_the_error_bound() {
        for (long seed = 0; seed < 20; seed++) {
            assertGuarantee("seed " + seed, zipf(seed, 20_000, 0.6 + 0.05 * seed), 64);
        }
    }

    @Test
    void the_error_bound_holds_for_traffic_designed_to_evict_ids() {
        List<String> roundRobin =
                IntStream.range(0, 20_000).mapToObj(i -> "e" + i % 65).toList();
        List<String> allNew = IntStream.range(0, 20_000).mapToObj(i -> "e" + i).toList();
        List<String> lateHotKeys = new ArrayList<>(allNew);
        lateHotKeys.addAll(Collections.nCopies(1000, "late"));
        List<String> between = IntStream.range(0, 20_000)
                .mapToObj(i -> i % 40 == 0 ? "steady" : "e" + i)
                .toList();

        assertGuarantee("round robin", roundRobin, 64);
        assertGuarantee("all new", allNew, 64);
        assertGuarantee("late hot keys", lateHotKeys, 64);
        assertGuarantee("between", between, 64);
    }

    @Test
    void ids_are_sorted_hottest_first_and_exact_while_counters_are_free() {
        HotKeysSketch sketch = new HotKeysSketch(4, HALF_LIFE, 0);
        sketch.record("b", 10, 0);
        sketch.record("a", 10, 0);
        sketch.record("c", 30, 0);

        HotKeysSummary summary = sketch.summarize(0);

        assertThat(summary.hottest()).extracting(HotEntity::id).containsExactly("c", "a", "b");
        assertThat(summary.hottest()).extracting(HotEntity::uncertainty).containsOnly(0.0);
        assertThat(summary.maxUntrackedRate()).isZero();
    }

    @Test
    void a_new_id_takes_over_the_smallest_counter_and_inherits_its_count_as_error() {
        HotKeysSketch sketch = new HotKeysSketch(2, HALF_LIFE, 0);
        sketch.record("a", 10, 0);
        sketch.record("b", 20, 0);

        sketch.record("c", 1, 0);

        List<HotEntity> hottest = sketch.summarize(0).hottest();
        assertThat(hottest).extracting(HotEntity::id).containsExactly("b", "c");
        assertThat(hottest.get(1).perSecond()).isCloseTo(11 * OF_ONE_SECOND, within(0.01));
        assertThat(hottest.get(1).uncertainty()).isCloseTo(10 * OF_ONE_SECOND, within(0.01));
    }

    @Test
    void a_steady_rate_is_accurate_from_the_start_and_halves_with_each_idle_half_life() {
        HotKeysSketch sketch = new HotKeysSketch(8, HALF_LIFE, 0);
        for (long tenth = 0; tenth < 6000; tenth++) {
            sketch.record("a", 50, tenth * SECOND / 10);
            if (tenth == 100 || tenth == 5999) {
                assertThat(rateOf("a", sketch.summarize(tenth * SECOND / 10)))
                        .as("after %d tenths", tenth)
                        .isCloseTo(500, within(10.0));
            }
        }

        assertThat(rateOf("a", sketch.summarize(630 * SECOND))).isCloseTo(250, within(5.0));
        assertThat(rateOf("a", sketch.summarize(660 * SECOND))).isCloseTo(125, within(3.0));
        assertThat(rateOf("a", sketch.summarize(86_400 * SECOND))).isLessThan(1e-9);
    }

    @Test
    void old_hot_keys_are_displaced_by_new_ones() {
        HotKeysSketch sketch = new HotKeysSketch(8, HALF_LIFE, 0);
        for (int id = 0; id < 8; id++) {
            sketch.record("old" + id, 1_000_000, 0);
        }

        for (int id = 0; id < 8; id++) {
            sketch.record("new" + id, 100, 86_400 * SECOND + id);
        }

        assertThat(sketch.summarize(86_401 * SECOND).hottest())
                .extracting(HotEntity::id)
                .allMatch(id -> id.startsWith("new"));
    }

    @Test
    void a_clock_that_goes_backward_is_ignored() {
        HotKeysSketch sketch = new HotKeysSketch(8, HALF_LIFE, 0);
        sketch.record("a", 10, 60 * SECOND);
        double before = rateOf("a", sketch.summarize(60 * SECOND));

        assertThat(rateOf("a", sketch.summarize(0))).isEqualTo(before);
    }

    @Test
    void the_error_bound_holds_for_merged_summaries() {
        for (long seed = 0; seed < 20; seed++) {
            List<String> stream = zipf(seed, 20_000, 1.0);
            Random random = new Random(seed);
            List<HotKeysSketch> stripes = List.of(sketch(64), sketch(64), sketch(64));

            stream.forEach(id -> stripes.get(random.nextInt(3)).record(id, 1, 0));
            HotKeysSummary merged = stripes.stream()
                    .map(stripe -> stripe.summarize(0))
                    .reduce(HotKeysSummary.EMPTY, HotKeysSummary::merge);

            assertBounds("seed " + seed, stream, merged, 64);
            assertBounds("seed " + seed + ", limited", stream, merged.limit(20), 20);
        }
    }

    @Test
    void the_order_of_merging_does_not_matter() {
        for (long seed = 0; seed < 20; seed++) {
            HotKeysSketch one = sketch(16);
            HotKeysSketch two = sketch(16);
            zipf(seed, 500, 1.0).forEach(id -> one.record(id, 1, 0));
            zipf(seed + 100, 500, 1.0).forEach(id -> two.record(id, 1, 0));

            assertThat(one.summarize(0).merge(two.summarize(0)))
                    .as("seed %d", seed)
                    .isEqualTo(two.summarize(0).merge(one.summarize(0)));
        }
    }

    @Test
    void shard_rates_halve_with_each_half_life() {
        ShardRates rates = new ShardRates(4, HALF_LIFE, 0);
        for (int second = 0; second < 600; second++) {
            rates.record(2, 100, second * SECOND);
        }

        assertThat(rates.ratesPerSecond(599 * SECOND)[2]).isCloseTo(100, within(3.0));
        assertThat(rates.ratesPerSecond(629 * SECOND)[2]).isCloseTo(50, within(2.0));
        assertThat(rates.ratesPerSecond(40 * 86_400 * SECOND)).containsOnly(0.0);
    }

    @Test
    void invalid_sketch_parameters_are_rejected() {
        assertThatIllegalArgumentException().isThrownBy(() -> new HotKeysSketch(0, HALF_LIFE, 0));
        assertThatIllegalArgumentException().isThrownBy(() -> new HotKeysSketch(1, Duration.ZERO, 0));
        assertThatIllegalArgumentException().isThrownBy(() -> new HotKeysSketch(1, Duration.ofDays(2), 0));
    }

    private static void assertGuarantee(String name, List<String> stream, int counters) {
        HotKeysSketch sketch = sketch(counters);
        stream.forEach(id -> sketch.record(id, 1, 0));

        HotKeysSummary summary = sketch.summarize(0);
        assertThat(summary.hottest()).as(name).hasSizeLessThanOrEqualTo(counters);
        assertBounds(name, stream, summary, counters);
        double share = stream.size() * OF_ONE_SECOND / counters;
        assertThat(summary.hottest()).as(name).allMatch(hot -> hot.uncertainty() <= share * 1.001);
        assertThat(summary.maxUntrackedRate()).as(name).isLessThanOrEqualTo(share * 1.001);
    }

    /**
     * Asserts that the rate of every tracked id is within its error bounds, and that no other id exceeds the maximum
     * untracked rate.
     */
    private static void assertBounds(String name, List<String> stream, HotKeysSummary summary, int counters) {
        Map<String, Integer> exact = new TreeMap<>();
        stream.forEach(id -> exact.merge(id, 1, Integer::sum));
        for (HotEntity hot : summary.hottest()) {
            double rate = exact.remove(hot.id()) * OF_ONE_SECOND;
            assertThat(hot.perSecond()).as("%s: %s", name, hot.id()).isGreaterThanOrEqualTo(rate * 0.999);
            assertThat(hot.perSecond() - hot.uncertainty())
                    .as("%s: %s", name, hot.id())
                    .isLessThanOrEqualTo(rate * 1.001);
        }
        exact.forEach((id, count) -> assertThat(count * OF_ONE_SECOND)
                .as("%s: %s is not among %d", name, id, counters)
                .isLessThanOrEqualTo(summary.maxUntrackedRate() * 1.001));
    }

    private static HotKeysSketch sketch(int counters) {
        return new HotKeysSketch(counters, HALF_LIFE, 0);
    }

    private static double rateOf(String id, HotKeysSummary summary) {
        return summary.hottest().stream()
                .filter(hot -> hot.id().equals(id))
                .findFirst()
                .orElseThrow()
                .perSecond();
    }

    private static List<String> zipf(long seed, int length, double skew) {
        Random random = new Random(seed);
        double[] upTo = new double[1000];
        double sum = 0;
        for (int rank = 0; rank < upTo.length; rank++) {
            sum += Math.pow(rank + 1, -skew);
            upTo[rank] = sum;
        }
        List<String> ids = new ArrayList<>();
        for (int drawn = 0; drawn < length; drawn++) {
            double at = random.nextDouble() * sum;
            int rank = 0;
            while (upTo[rank] < at) {
                rank++;
            }
            ids.add("e" + rank);
        }
        return ids;
    }
}
