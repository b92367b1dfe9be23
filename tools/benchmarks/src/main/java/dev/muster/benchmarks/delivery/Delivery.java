package dev.muster.benchmarks.delivery;

import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Words;
import dev.muster.harness.WorkFolder;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Money moves from one entity to another: by two plain requests, by two that run once, and by a message that is stored with the first write. All ways
 * take turns in one JVM with one journal.
 */
public final class Delivery {
    private static final List<String> WAYS = List.of("requests", "once", "sends");
    private static final Duration LIMIT = Duration.ofMinutes(5);

    private Delivery() {}

    /** Measures all. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        int rounds = options.number("rounds", new Defaults("8", "2"), 1000);
        int warmUps = options.number("warm-ups", new Defaults("3", "1"), 1000);
        int count = options.number("events", new Defaults("40000", "4000"), 10_000_000);
        List<String> ways = options.words("subjects", Defaults.always("requests,once,sends"), WAYS);
        Crew.describeMachine(sheet);
        sheet.columns(ways);
        for (int entities : options.numbers("entities", Defaults.always("1000"), 1_000_000)) {
            try (WorkFolder folder = WorkFolder.temporary("muster-bench");
                    Child node = Child.ready(
                            "delivery",
                            DeliveryNode.class,
                            Crew.FLAGS,
                            Words.none().with("data", folder.path()))) {
                for (int round = -warmUps; round < rounds; round++) {
                    String cell = entities + " entities";
                    sheet.progress(cell + ", round " + round);
                    for (String way : Turns.order(ways, round + warmUps)) {
                        Words order = Words.none()
                                .with("way", way)
                                .with("entities", entities)
                                .with("count", count)
                                .with("round", round + warmUps);
                        Words found = node.ask("move", order, LIMIT);
                        if (round >= 0) {
                            sheet.add(cell, "thousand transfers/s", way, found.value("rate") / 1e3);
                            sheet.add(cell, "CPU us", way, found.value("cpu"));
                        }
                    }
                }
            }
        }
    }
}
