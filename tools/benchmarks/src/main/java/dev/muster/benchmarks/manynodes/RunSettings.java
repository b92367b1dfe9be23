package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import java.time.Duration;
import java.util.List;

/**
 * The options of the {@code many-nodes} case that are the same for all clusters of a run.
 *
 * @param isTuned whether the JVMs use {@link JvmTuning}
 * @param entities the number of entities
 * @param rate the keyed asks, and also the replicated writes, per second during a change
 * @param limit the longest wait for any one condition
 * @param settleTime the quiet time before an idle measurement
 * @param idleTime the length of an idle measurement
 * @param starvedTime how long the nodes are starved of CPU
 * @param starvedPercent the share of that time in which they may run
 */
record RunSettings(
        boolean isTuned,
        int entities,
        int rate,
        Duration limit,
        Duration settleTime,
        Duration idleTime,
        Duration starvedTime,
        int starvedPercent) {
    static RunSettings fromOptions(BenchOptions options) {
        return new RunSettings(
                options.choices("jvm", Defaults.always("tuned"), List.of("tuned", "default"))
                        .contains("tuned"),
                options.intValue("entities", new Defaults("512", "64"), 10_000),
                options.intValue("rate", Defaults.always("20"), 1000),
                Duration.ofSeconds(options.intValue("limit", Defaults.always("120"), 3600)),
                Duration.ofSeconds(options.intValue("settle", new Defaults("70", "2"), 3600)),
                Duration.ofSeconds(options.intValue("seconds", new Defaults("30", "3"), 3600)),
                Duration.ofSeconds(options.intValue("seconds", new Defaults("60", "5"), 3600)),
                options.intValue("percent", Defaults.always("4"), 99));
    }
}
