package dev.muster.benchmarks.observation;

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

/** The same asks with nobody watching, with metrics and tracing switched on, and within a trace. All take turns of a second in one JVM. */
public final class Observing {
    private static final List<String> MODES = List.of("local", "remote", "stored");
    private static final List<String> SUBJECTS = List.of("off", "on", "unsampled", "sampled");
    private static final Duration LIMIT = Duration.ofMinutes(5);

    private Observing() {}

    /** Measures all. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        int rounds = options.number("rounds", new Defaults("16", "1"), 1000);
        int warmUps = options.number("warm-ups", new Defaults("6", "1"), 1000);
        List<String> subjects = options.words("subjects", Defaults.always(String.join(",", SUBJECTS)), SUBJECTS);
        Crew.describeMachine(sheet);
        sheet.columns(subjects);
        for (String mode : options.words("modes", Defaults.always(String.join(",", MODES)), MODES)) {
            try (WorkFolder folder = WorkFolder.temporary("muster-bench");
                    Child nodes = Child.ready(
                            "observation",
                            ObservedNodes.class,
                            Crew.FLAGS,
                            Words.none().with("data", folder.path()).with("mode", mode))) {
                for (int round = -warmUps; round < rounds; round++) {
                    sheet.progress(mode + ", round " + round);
                    for (String subject : Turns.order(subjects, round + warmUps)) {
                        Words found = nodes.ask("ask", Words.none().with("subject", subject), LIMIT);
                        if (round >= 0) {
                            sheet.add(mode, "thousand asks/s", subject, found.value("rate") / 1e3);
                            sheet.add(mode, "CPU us", subject, found.value("cpu"));
                        }
                    }
                }
            }
        }
    }
}
