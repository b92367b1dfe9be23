package dev.muster.benchmarks.growth;

import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Operations on replicated values that are linear by nature, at one size and at a tenth of it, in turn in one JVM. */
public final class Growth {
    private Growth() {}

    /** Measures all. The ratio of the two columns is what ten times the elements cost. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        int rounds = options.number("rounds", new Defaults("7", "1"), 1000);
        int warmUps = options.number("warm-ups", new Defaults("2", "1"), 1000);
        int most = options.number("elements", new Defaults("100000", "10000"), 1_000_000);
        List<Integer> sizes = List.of(most, Math.max(1, most / 10));
        Crew.describeMachine(sheet);
        sheet.columns(sizes.stream().map(String::valueOf).toList());
        try (Child node =
                Child.ready("growth", GrowthNode.class, Crew.FLAGS, Words.none().with("elements", most))) {
            for (int round = 0; round < warmUps + rounds; round++) {
                sheet.progress("round " + (round - warmUps));
                for (int size : Turns.order(sizes, round)) {
                    Words found = node.ask("measure", Words.none().with("size", size), Duration.ofMinutes(10));
                    if (round >= warmUps) {
                        GrowthNode.OPERATIONS.forEach(operation ->
                                sheet.add(operation, "CPU ms", String.valueOf(size), found.value(operation)));
                    }
                }
            }
        }
    }
}
