package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.membership.record.ClusterRecord;
import java.util.List;
import java.util.Locale;

/** The {@code leases} case. Measures the CPU time that one member of a large cluster spends on the lease protocol. */
public final class LeaseCostBenchmark {
    private static final List<String> MODES = List.of("idle", "suspected", "claimed");

    private LeaseCostBenchmark() {}

    /** Measures each mode at each cluster size. The length of a round is in virtual seconds. */
    public static void run(BenchOptions options, ResultSheet sheet) {
        int seconds = options.intValue("seconds", new Defaults("60", "2"), 3600);
        int warmUps = options.intValue("warm-ups", new Defaults("3", "1"), 1000);
        int rounds = options.intValue("rounds", new Defaults("5", "1"), 1000);
        List<Integer> sizes =
                options.intValues("nodes", new Defaults("100,300,1000", "100"), ClusterRecord.MOST_VOTERS);
        for (String mode : options.choices("modes", Defaults.always(String.join(",", MODES)), MODES)) {
            for (int members : sizes) {
                String cell = members + " members, " + mode;
                sheet.reportProgress(cell);
                LeaseTraffic traffic =
                        new LeaseTraffic(members, LeaseTraffic.Mode.valueOf(mode.toUpperCase(Locale.ROOT)));
                for (int round = -warmUps; round < rounds; round++) {
                    LeaseTraffic.Cost cost = traffic.run(seconds);
                    if (round >= 0) {
                        sheet.add(cell, "received per second", "muster", (double) cost.received() / seconds);
                        sheet.add(cell, "CPU us per message", "muster", cost.cpuNanos() / 1e3 / cost.received());
                        sheet.add(cell, "% of a core", "muster", cost.cpuNanos() / 1e7 / seconds);
                    }
                }
            }
        }
    }
}
