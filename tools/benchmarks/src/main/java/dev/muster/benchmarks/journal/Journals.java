package dev.muster.benchmarks.journal;

import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Words;
import dev.muster.cassandra.CassandraServer;
import dev.muster.harness.WorkFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Events stored in Cassandra by Muster's journal, with the fence on every write and with the fence at recovery, and by
 * pekko-persistence-cassandra, all on one server; then what each of them has lost of what it had acknowledged, when two nodes wrote one
 * entity.
 */
public final class Journals {
    private static final List<String> SUBJECTS = List.of("every-write", "at-recovery", "plugin");
    private static final Duration LIMIT = Duration.ofMinutes(3);

    private final Options options;
    private final Sheet sheet;
    private final int seconds;

    private Journals(Options options, Sheet sheet) {
        this.options = options;
        this.sheet = sheet;
        this.seconds = options.number("seconds", new Defaults("5", "1"), 1000);
    }

    /** One journal, in a JVM of its own. */
    private record Subject(String name, Child child) {}

    /** Measures all subjects. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        List<String> names = options.words("subjects", Defaults.always(String.join(",", SUBJECTS)), SUBJECTS);
        sheet.note(Runtime.getRuntime().availableProcessors() + " processors, which one Cassandra shares, Java "
                + Runtime.version());
        sheet.columns(names);
        Path folder = Files.createTempDirectory("muster-bench");
        List<Subject> subjects = new ArrayList<>();
        try (CassandraServer server = CassandraServer.start(folder, 0)) {
            for (String name : names) {
                Words words = Words.none().with("subject", name).with("server", server.address());
                subjects.add(new Subject(name, Child.ready(name, JournalNode.class, Crew.FLAGS, words)));
            }
            Journals journals = new Journals(options, sheet);
            for (int entities : options.numbers("entities", new Defaults("1,100", "10"), 10_000)) {
                journals.write(subjects, entities);
            }
            journals.overlap(subjects);
        } finally {
            subjects.forEach(subject -> subject.child().close());
            WorkFolder.delete(folder);
        }
    }

    private void write(List<Subject> subjects, int entities) throws IOException, InterruptedException {
        String cell = entities + " entities";
        int rounds = options.number("rounds", new Defaults("5", "1"), 1000);
        int warmUps = options.number("warm-ups", new Defaults("3", "1"), 1000);
        for (int round = -warmUps; round < rounds; round++) {
            sheet.progress(cell + ", round " + round);
            for (Subject subject : Turns.order(subjects, round + warmUps)) {
                Words order = Words.none()
                        .with("round", subject.name() + "-" + entities + "-" + round)
                        .with("entities", entities)
                        .with("seconds", seconds);
                Words found = subject.child().ask("write", order, LIMIT);
                if (round >= 0) {
                    sheet.add(cell, "events/s", subject.name(), found.value("rate"));
                    sheet.add(cell, "p50 ms", subject.name(), found.value("p50"));
                    sheet.add(cell, "p99 ms", subject.name(), found.value("p99"));
                    sheet.add(cell, "CPU us", subject.name(), found.value("cpu"));
                }
            }
        }
    }

    private void overlap(List<Subject> subjects) throws IOException, InterruptedException {
        for (Subject subject : subjects) {
            Words order = Words.none().with("round", subject.name()).with("seconds", seconds);
            Words found = subject.child().ask("overlap", order, LIMIT);
            sheet.add("two nodes write one entity", "acknowledged", subject.name(), found.value("acknowledged"));
            sheet.add("two nodes write one entity", "of these lost", subject.name(), found.value("lost"));
        }
    }
}
