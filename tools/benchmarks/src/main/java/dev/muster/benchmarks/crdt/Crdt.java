package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import dev.muster.benchmarks.micro.Micro;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Muster's replicated data beside Pekko's Distributed Data, as it comes and tuned, case by case and in turn. */
public final class Crdt {
    private static final List<String> CASES = List.of("B1", "B2", "B3", "B4", "B5", "B6", "B7", "B10", "B11");
    private static final int MOST = 10_000_000;

    private final Options options;
    private final List<String> cases;

    private Crdt(Options options) {
        this.options = options;
        this.cases = options.words("case", new Defaults(String.join(",", CASES), "B1,B3"), CASES);
    }

    /** Runs the chosen cases, each as often as there are rounds. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        Crdt crdt = new Crdt(options);
        List<String> labels =
                options.words("subjects", new Defaults(String.join(",", Subject.labels()), "muster"), Subject.labels());
        int rounds = options.number("rounds", new Defaults("3", "1"), 1000);
        Map<String, Trial> trials = crdt.trials();
        sheet.columns(labels);
        Crew.describeMachine(sheet);
        sheet.note("tuned: " + Subject.TUNED.settings());
        for (Map.Entry<String, Trial> trial : trials.entrySet()) {
            for (int round = 0; round < rounds; round++) {
                for (String label : Turns.order(labels, round)) {
                    sheet.progress(trial.getKey() + ", round " + (round + 1) + ", " + label);
                    trial.getValue().run(Subject.labelled(label), sheet);
                }
            }
        }
        if (crdt.cases.contains("B4")) {
            Micro.joinSets(options, sheet);
        }
    }

    /** In the order of their numbers. Some are measured together, on the same nodes. */
    private Map<String, Trial> trials() {
        List<Integer> sizes = options.numbers("elements", new Defaults("1000,10000,100000,1000000", "1000"), MOST);
        int seconds = options.number("seconds", new Defaults("25", "3"), 3600);
        Map<String, Trial> trials = new LinkedHashMap<>();
        if (cases.contains("B1")) {
            List<Integer> threads = options.numbers("senders", Defaults.always("1,2"), 64);
            trials.put("B1", new LocalWrites(threads, sizes));
        }
        if (cases.contains("B2") || cases.contains("B3")) {
            Updates.Stream delays = cases.contains("B2") ? new Updates.Stream(seconds * 5, 5) : Updates.Stream.NONE;
            Updates.Stream bytes = cases.contains("B3") ? new Updates.Stream(seconds, 1) : Updates.Stream.NONE;
            trials.put("B2 and B3", new Updates(sizes, delays, bytes));
        }
        if (cases.contains("B5") || cases.contains("B6")) {
            trials.put(
                    "B5 and B6",
                    new Keys(options.numbers("keys", new Defaults("100000,1000000", "1000"), MOST), seconds));
        }
        if (cases.contains("B7")) {
            trials.put(
                    "B7",
                    new Weight(
                            sizes.stream().filter(size -> size >= Weight.LEAST).toList()));
        }
        if (cases.contains("B10")) {
            trials.put("B10", new Bursts(seconds));
        }
        if (cases.contains("B11")) {
            trials.put(
                    "B11", new Gathering(seconds, options.number("sessions", new Defaults("100000", "10000"), MOST)));
        }
        return trials;
    }
}
