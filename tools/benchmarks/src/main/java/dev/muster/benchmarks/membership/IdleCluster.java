package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A cluster in which nothing happens, each member in a JVM of its own. Closing it ends them. */
final class IdleCluster implements AutoCloseable {
    /** Small, so that nine of them fit on a small machine. */
    static final List<String> FLAGS = List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static final Duration LIMIT = Duration.ofSeconds(90);
    /** More that start at once on few processors would make each other wait. */
    private static final int STARTS_AT_ONCE = 2;

    private final List<Child> members = new ArrayList<>();

    private IdleCluster() {}

    /** Starts so many members and waits until each sees all of them up. */
    static IdleCluster start(Subject subject, int size) throws IOException, InterruptedException {
        IdleCluster cluster = new IdleCluster();
        try {
            while (cluster.members.size() < size) {
                cluster.grow(subject, Math.min(size, cluster.members.size() + STARTS_AT_ONCE));
            }
            return cluster;
        } catch (IOException | InterruptedException | RuntimeException failed) {
            cluster.close();
            throw failed;
        }
    }

    private void grow(Subject subject, int size) throws IOException, InterruptedException {
        int before = members.size();
        Words words = Words.none().with("subject", subject.label());
        for (int index = before; index < size; index++) {
            members.add(Child.start(subject.label() + " " + index, MemberNode.class, FLAGS, words));
        }
        for (Child child : members.subList(before, size)) {
            child.awaitReady();
        }
        String seed = members.get(0).ask("address", Words.none(), LIMIT).text("address");
        for (Child child : members.subList(before, size)) {
            child.ask("join", Words.none().with("seed", seed), LIMIT);
        }
        askAll("reach");
    }

    /** What a member costs a second, over so many seconds from now. */
    Map<String, Double> rates(Duration time) throws IOException, InterruptedException {
        List<Words> before = askAll("spent");
        Thread.sleep(time.toMillis());
        return Rates.between(before, askAll("spent"));
    }

    private List<Words> askAll(String command) throws IOException, InterruptedException {
        List<Words> answers = new ArrayList<>();
        for (Child child : members) {
            answers.add(child.ask(command, Words.none().with("members", members.size()), LIMIT));
        }
        return answers;
    }

    @Override
    public void close() {
        members.forEach(Child::close);
    }
}
