package dev.muster.benchmarks.hot;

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
import java.util.Collections;
import java.util.List;

/** Clients of three nodes add to one value: a replicated counter, a durable one, or an entity that stores nothing. */
public final class Hot {
    private static final List<String> SUBJECTS = List.of("counter", "durable", "entity");
    private static final int PRACTICE = 200_000;

    private Hot() {}

    /** Measures all, in turn in one JVM. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        List<Integer> sizes = options.numbers("senders", new Defaults("1000,1000000", "1000"), 100_000_000);
        int rounds = options.number("rounds", new Defaults("3", "1"), 1000);
        Crew.describeMachine(sheet);
        sheet.columns(SUBJECTS);
        try (WorkFolder folder = WorkFolder.temporary("muster-hot");
                Child nodes = Child.ready(
                        "hot", HotNodes.class, Crew.FLAGS, Words.none().with("data", folder.path()))) {
            for (String subject : SUBJECTS) {
                add(nodes, subject, Math.min(PRACTICE, Collections.max(sizes)));
            }
            for (int round = 0; round < rounds; round++) {
                for (String subject : Turns.order(SUBJECTS, round)) {
                    sheet.progress("round " + round + ", " + subject);
                    for (int clients : sizes) {
                        Words found = add(nodes, subject, clients);
                        sheet.add(clients + " clients", "ms", subject, found.value("millis"));
                        sheet.add(clients + " clients", "stored records", subject, found.value("records"));
                    }
                }
            }
        }
    }

    private static Words add(Child nodes, String subject, int clients) throws IOException, InterruptedException {
        return nodes.ask(subject, Words.none().with("clients", clients), Duration.ofMinutes(30));
    }
}
