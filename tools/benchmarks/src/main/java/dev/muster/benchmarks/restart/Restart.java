package dev.muster.benchmarks.restart;

import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Words;
import dev.muster.runtime.Profile;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;

/**
 * What callers wait while something happens to a node: all other nodes ask entities at a fixed rate. And what they wait after all nodes have started at
 * once, when one asks new entities, one after the other; or after one node has started, when it asks many at once.
 */
public final class Restart {
    private static final List<String> MODES = List.of("burst", "silence", "start", "quiet", "leave", "restart", "kill");
    private static final List<String> UNDER_LOAD = List.of("quiet", "kill", "leave", "restart");
    private static final int NODES = 3;
    private static final int MANY_NODES = 5;
    private static final List<Integer> SILENT = List.of(3, 4);
    /** Calls are under way when it happens. */
    private static final Duration BEFORE = Duration.ofSeconds(1);

    private final Sheet sheet;
    private final int entities;
    private final int shards;
    private final int rate;
    private final int seconds;
    private final Duration settle;

    private Restart(Options options, Sheet sheet) {
        this.sheet = sheet;
        this.entities = options.number("entities", new Defaults("2000", "200"), 100_000);
        this.shards = options.number("shards", Defaults.always("256"), 4096);
        this.rate = options.number("rate", Defaults.always("100"), 10_000);
        this.seconds = options.number("seconds", new Defaults("8", "4"), 600);
        this.settle = Duration.ofSeconds(options.number("settle", new Defaults("8", "2"), 600));
    }

    /** Each round has a new cluster of each subject. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        Restart restart = new Restart(options, sheet);
        Crew.describe(sheet);
        sheet.note("and here " + String.join(" ", Members.FLAGS));
        List<String> modes = options.words("modes", new Defaults(String.join(",", MODES), "quiet,leave"), MODES);
        List<String> labels = options.words(
                "subjects", new Defaults(String.join(",", Contender.labels()), "muster"), Contender.labels());
        sheet.columns(labels);
        int rounds = options.number("rounds", new Defaults("3", "1"), 1000);
        for (int round = 0; round < rounds; round++) {
            for (String label : Turns.order(labels, round)) {
                sheet.progress("round " + (round + 1) + " of " + rounds + ", " + label);
                restart.measure(Contender.labelled(label), modes);
            }
        }
    }

    private void measure(Contender contender, List<String> modes) throws IOException, InterruptedException {
        if (modes.contains("burst")) {
            try (Members members = new Members(contender, 1, shards, entities, Profile.LOCAL)) {
                afterStart(contender, members, "burst");
            }
        }
        if (modes.contains("silence")) {
            try (Members members = new Members(contender, MANY_NODES, shards, entities, Profile.LAN)) {
                underLoad(contender, members, "silence");
            }
        }
        List<String> underLoad = modes.stream().filter(UNDER_LOAD::contains).toList();
        if (modes.contains("start") || !underLoad.isEmpty()) {
            try (Members members = new Members(contender, NODES, shards, entities, Profile.LOCAL)) {
                if (modes.contains("start")) {
                    afterStart(contender, members, "start");
                }
                for (String mode : underLoad) {
                    underLoad(contender, members, mode);
                }
            }
        }
    }

    /** The same asks once more show what is left when code is compiled, shards have started and entities exist. */
    private void afterStart(Contender contender, Members members, String mode)
            throws IOException, InterruptedException {
        Words found = members.ask(0, mode);
        String cell = mode + ", " + shards + " shards";
        sheet.add(cell, "first answer ms", contender.label(), found.value("first"));
        sheet.add(cell, "all answers ms", contender.label(), found.value("all"));
        sheet.add(cell, "once more ms", contender.label(), members.ask(0, mode).value("all"));
    }

    /** The figures are those of the caller that fared worst. */
    private void underLoad(Contender contender, Members members, String mode) throws IOException, InterruptedException {
        members.restartEnded();
        members.ask(0, "fill");
        Thread.sleep(settle.toMillis());
        int last = NODES - 1;
        List<Words> found = new ArrayList<>();
        switch (mode) {
            case "kill" -> found.addAll(call(members, List.of(last), seconds, () -> members.kill(last)));
            case "leave" -> found.addAll(call(members, List.of(last), seconds, () -> members.leave(last)));
            case "restart" -> {
                for (int node = 0; node < NODES; node++) {
                    int restarted = node;
                    found.addAll(call(members, List.of(node), 2 * seconds, () -> {
                        members.leave(restarted);
                        members.restartEnded();
                    }));
                }
            }
            case "silence" ->
                found.addAll(call(members, SILENT, 2 * seconds, () -> {
                    for (int node : SILENT) {
                        members.pause(node);
                    }
                }));
            default -> found.addAll(call(members, List.of(), seconds, () -> {}));
        }
        sheet.add(mode, "p99 ms", contender.label(), all(found, "p99").getMax() / 1e3);
        sheet.add(mode, "longest ms", contender.label(), all(found, "most").getMax() / 1e3);
        sheet.add(mode, "failed", contender.label(), all(found, "failed").getSum());
    }

    private static DoubleSummaryStatistics all(List<Words> found, String figure) {
        return found.stream().mapToDouble(words -> words.value(figure)).summaryStatistics();
    }

    @FunctionalInterface
    private interface Event {
        void happen() throws IOException, InterruptedException;
    }

    /** In a whole cluster that is in use, all but {@code nodes} ask while {@code event} happens to these. */
    private List<Words> call(Members members, List<Integer> nodes, int callSeconds, Event event)
            throws IOException, InterruptedException {
        members.fill();
        List<Child> callers = members.callWithout(nodes, rate, callSeconds);
        Thread.sleep(BEFORE.toMillis());
        event.happen();
        List<Words> found = new ArrayList<>();
        for (Child caller : callers) {
            found.add(Members.found(caller));
        }
        return found;
    }
}
