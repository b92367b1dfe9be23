package dev.muster.benchmarks;

import dev.muster.benchmarks.activation.Activation;
import dev.muster.benchmarks.balance.Balance;
import dev.muster.benchmarks.crdt.Crdt;
import dev.muster.benchmarks.delivery.Delivery;
import dev.muster.benchmarks.failover.Failover;
import dev.muster.benchmarks.handoff.HandOff;
import dev.muster.benchmarks.hot.Hot;
import dev.muster.benchmarks.journal.History;
import dev.muster.benchmarks.journal.Journals;
import dev.muster.benchmarks.local.Local;
import dev.muster.benchmarks.locks.Locking;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Run;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.membership.Standing;
import dev.muster.benchmarks.memory.Memory;
import dev.muster.benchmarks.micro.Micro;
import dev.muster.benchmarks.observation.Observing;
import dev.muster.benchmarks.pages.PageCosts;
import dev.muster.benchmarks.process.Machine;
import dev.muster.benchmarks.process.Watch;
import dev.muster.benchmarks.remote.Remote;
import dev.muster.benchmarks.report.Report;
import dev.muster.benchmarks.restart.Restart;
import dev.muster.benchmarks.startup.StartUp;
import dev.muster.benchmarks.store.Store;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Runs a benchmark case by name: {@code ./muster bench local [--quick]}; all of them; or makes the page of what they have found. Exit
 * code 2 on a wrong command line, 1 when a round fails, which says that its figures would be worth nothing.
 */
public final class Bench {
    private static final List<Case> CASES = List.of(
            new Case("local", "messages to entities within one JVM", Local::run),
            new Case("remote", "messages to entities in another JVM", Remote::run),
            new Case("activation", "entities that come into memory, and cold starts", Activation::run),
            new Case("handoff", "what planned hand-offs lose, and how long messages wait", HandOff::run),
            new Case("failover", "the time until entities answer again after a node is lost", Failover::run),
            new Case("restart", "what callers wait while nodes die, leave or start", Restart::run),
            new Case("membership", "what it costs to be a member while nothing happens", Standing::run),
            new Case("pages", "what the console costs a node, and readiness beside half-sent requests", PageCosts::run),
            new Case("balance", "how evenly shards are placed, and what moves", Balance::run),
            new Case("memory", "what an idle entity and a passivated id weigh", Memory::run),
            new Case("micro", "what single steps take, such as finding a route", Micro::run),
            new Case("startup", "from the start of processes to a cluster in which an entity answers", StartUp::run),
            new Case("crdt", "replicated data beside Pekko Distributed Data", Crdt::run),
            new Case("hot", "one value that all clients add to: a counter beside an entity", Hot::run),
            new Case("store", "events in SQLite, and recovery", Store::run),
            new Case("delivery", "what it costs that money moves once", Delivery::run),
            new Case("observation", "what metrics and traces cost an ask", Observing::run),
            new Case("locks", "locks beside those of etcd, and after a holder is killed", Locking::run),
            new Case("cassandra", "events in Cassandra beside Pekko's plugin, and what the fence costs", Journals::run),
            new Case("history", "how fast a reader catches up on a long history in Cassandra", History::run));

    private Bench() {}

    @FunctionalInterface
    private interface Measurement {
        void run(Options options, Sheet sheet) throws IOException, InterruptedException;
    }

    private record Case(String name, String sentence, Measurement measurement) {}

    /** Entry point of {@code ./muster bench}. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        System.setProperty("logback.configurationFile", "quiet.xml");
        List<String> words = List.of(arguments);
        String name = words.isEmpty() ? "" : words.get(0);
        List<Case> chosen = CASES.stream()
                .filter(candidate -> name.equals("all") || name.equals(candidate.name()))
                .toList();
        try {
            if (name.equals("report")) {
                Options options = Options.parse(words.subList(1, words.size()));
                Report.write(results(options), Path.of(System.getProperty("muster.bench.page", "benchmarks.md")));
            } else if (chosen.isEmpty()) {
                System.err.print(usage());
                System.exit(words.isEmpty() ? 0 : 2);
            } else {
                System.exit(run(chosen, words.subList(1, words.size())) ? 0 : 1);
            }
        } catch (IllegalArgumentException wrong) {
            System.err.println("muster bench: " + wrong.getMessage());
            System.exit(2);
        }
    }

    /** Runs the cases, one after the other, also when one fails; whether none did. */
    private static boolean run(List<Case> cases, List<String> words) throws IOException, InterruptedException {
        Options options = Options.parse(words);
        List<String> failed = new ArrayList<>();
        for (Case chosen : cases) {
            if (cases.size() > 1) {
                System.err.println(chosen.name());
            }
            if (!run(chosen, options)) {
                failed.add(chosen.name());
            }
        }
        if (cases.size() > 1) {
            System.err.println(
                    failed.isEmpty() ? "all cases ran" : "muster bench: failed were " + String.join(", ", failed));
        }
        return failed.isEmpty();
    }

    private static boolean run(Case chosen, Options options) throws IOException, InterruptedException {
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        String command = (chosen.name() + " " + options).trim();
        Run empty = new Run(command, now.toString(), Machine.describe(), List.of(), List.of());
        Path file =
                results(options).resolve(chosen.name() + "-" + now.toString().replaceAll("[-:]", "") + ".json");
        try (Sheet sheet = new Sheet(empty, file);
                Watch watch = Watch.begin()) {
            try {
                chosen.measurement().run(options, sheet);
                return true;
            } catch (IllegalStateException failed) {
                String sentence = chosen.name() + " failed, its figures are incomplete: " + failed.getMessage();
                sheet.note(sentence);
                System.err.println("muster bench: " + sentence);
                return false;
            } finally {
                watch.sighting().lines().forEach(sheet::note);
                sheet.print(System.out);
            }
        }
    }

    private static Path results(Options options) {
        return options.results().orElse(Path.of(System.getProperty("muster.bench.results", "results")));
    }

    private static String usage() {
        StringBuilder usage = new StringBuilder("usage: muster bench CASE [--quick] [OPTIONS]\n\n");
        CASES.forEach(known -> usage.append(row(known.name(), known.sentence())));
        return usage.append(row("all", "each of these in turn; with --quick a look whether all work"))
                .append(row("report", "puts what was found into docs/reference/benchmark-results.md, with charts"))
                .append("\nThe options are in docs/internals/benchmark-method.md.\n")
                .toString();
    }

    private static String row(String name, String sentence) {
        return String.format(Locale.ROOT, "  %-11s %s%n", name, sentence);
    }
}
