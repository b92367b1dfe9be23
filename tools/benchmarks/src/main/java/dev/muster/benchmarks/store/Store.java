package dev.muster.benchmarks.store;

import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Words;
import dev.muster.harness.WorkFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * How many events entities store in a second, in one JVM and in several that share a journal, and how long one takes to come back from
 * its events. The subjects are the ways in which the embedded journal can be told what writes are to survive.
 */
public final class Store {
    private static final List<String> SUBJECTS = List.of("normal", "full", "off");
    private static final Duration LIMIT = Duration.ofMinutes(3);

    private final Options options;
    private final Sheet sheet;
    private final int rounds;
    private final int warmUps;
    private final List<String> subjects;

    private Store(Options options, Sheet sheet) {
        this.options = options;
        this.sheet = sheet;
        this.rounds = options.number("rounds", new Defaults("5", "1"), 1000);
        this.warmUps = options.number("warm-ups", new Defaults("4", "1"), 1000);
        this.subjects = options.words("subjects", new Defaults("normal,full", "normal"), SUBJECTS);
    }

    /** Measures both. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        Store store = new Store(options, sheet);
        Crew.describeMachine(sheet);
        sheet.columns(store.subjects);
        List<String> modes = options.words("modes", Defaults.always("write,recover"), List.of("write", "recover"));
        if (modes.contains("write")) {
            for (int nodes : options.numbers("nodes", new Defaults("1,3", "1"), 9)) {
                for (int entities : options.numbers("entities", new Defaults("1,1000", "1000"), 1_000_000)) {
                    store.write(nodes, entities);
                }
            }
        }
        if (modes.contains("recover")) {
            for (int events : options.numbers("events", new Defaults("1,1000,100000", "1000"), 10_000_000)) {
                store.recover(events);
            }
        }
    }

    /** Each subject has a journal of its own, which grows from round to round. */
    private void write(int nodes, int entities) throws IOException, InterruptedException {
        String cell = nodes + " JVM, " + entities + " entities";
        List<Site> sites = new ArrayList<>();
        try {
            for (String subject : subjects) {
                sites.add(Site.open(subject, "write", nodes));
            }
            for (int round = -warmUps; round < rounds; round++) {
                sheet.progress(cell + ", round " + round);
                for (Site site : Turns.order(sites, round + warmUps)) {
                    write(cell, site, entities, round);
                }
            }
        } finally {
            for (Site site : sites) {
                site.close();
            }
        }
    }

    private void write(String cell, Site site, int entities, int round) throws IOException, InterruptedException {
        int seconds = options.number("seconds", new Defaults("5", "1"), 1000);
        for (int index = 0; index < site.children.size(); index++) {
            Words order = Words.none()
                    .with("prefix", "n" + index + "-")
                    .with("entities", entities)
                    .with("window", Math.max(1, Math.min(entities, 1000) / site.children.size()))
                    .with("seconds", seconds);
            site.children.get(index).say("write", order);
        }
        double rate = 0;
        double pause = 0;
        double median = 0;
        double slow = 0;
        double cpu = 0;
        for (Child child : site.children) {
            Words found = child.answer(LIMIT);
            rate += found.value("rate");
            cpu += found.value("cpu") * found.value("rate");
            pause = Math.max(pause, found.value("pause"));
            median = Math.max(median, found.value("p50"));
            slow = Math.max(slow, found.value("p99"));
        }
        if (round >= 0) {
            sheet.add(cell, "thousand events/s", site.subject, rate / 1e3);
            sheet.add(cell, "p50 ms", site.subject, median);
            sheet.add(cell, "p99 ms", site.subject, slow);
            sheet.add(cell, "longest pause ms", site.subject, pause);
            sheet.add(cell, "CPU us", site.subject, cpu / rate);
        }
    }

    private void recover(int events) throws IOException, InterruptedException {
        String cell = "recovery of " + events + " events";
        sheet.progress(cell);
        for (String subject : subjects.subList(0, 1)) {
            try (Site site = Site.open(subject, "recover", 1)) {
                Words order = Words.none().with("id", "old").with("events", events);
                site.children.get(0).ask("fill", order, LIMIT);
                for (int round = -warmUps; round < rounds; round++) {
                    Words found = site.children.get(0).ask("recover", order, LIMIT);
                    if (found.number("balance") != events) {
                        throw new IllegalStateException(
                                "of " + events + " events " + found.text("balance") + " came back");
                    }
                    if (round >= 0) {
                        sheet.add(cell, "ms", subject, found.value("millis"));
                    }
                }
            }
        }
    }

    /** Nodes that share a journal. */
    private record Site(String subject, Path folder, List<Child> children) implements AutoCloseable {
        static Site open(String subject, String use, int nodes) throws IOException, InterruptedException {
            Site site = new Site(subject, Files.createTempDirectory("muster-bench"), new ArrayList<>());
            try {
                List<String> flags = new ArrayList<>(Crew.FLAGS);
                flags.add("-Dmuster.persistence.sqlite.synchronous=" + subject.toUpperCase(Locale.ROOT));
                Words words = Words.none().with("data", site.folder).with("use", use);
                for (int index = 0; index < nodes; index++) {
                    site.children.add(Child.ready(subject + " " + index, StoreNode.class, flags, words));
                }
                return site;
            } catch (IOException | InterruptedException | RuntimeException failed) {
                site.close();
                throw failed;
            }
        }

        @Override
        public void close() throws IOException {
            children.forEach(Child::close);
            WorkFolder.delete(folder);
        }
    }
}
