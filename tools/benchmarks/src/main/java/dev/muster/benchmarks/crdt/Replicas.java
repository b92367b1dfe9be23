package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A cluster, each node in a JVM of its own. Closing it ends them. */
final class Replicas implements AutoCloseable {
    /** Longer than any command's own limit. */
    private static final Duration LIMIT = Duration.ofMinutes(6);

    private final List<Child> children = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();

    /** Starts so many nodes, which are no members yet. */
    static Replicas start(Class<?> main, Words words, int count) throws IOException, InterruptedException {
        Replicas replicas = new Replicas();
        try {
            for (int index = 0; index < count; index++) {
                replicas.children.add(Child.start(words + " node=" + index, main, Crew.FLAGS, words));
            }
            for (int index = 0; index < count; index++) {
                replicas.children.get(index).awaitReady();
                replicas.addresses.add(
                        replicas.ask(index, "address", Words.none()).text("address"));
            }
            return replicas;
        } catch (IOException | InterruptedException | RuntimeException failed) {
            replicas.close();
            throw failed;
        }
    }

    static Replicas start(Subject subject, int count) throws IOException, InterruptedException {
        return start(ReplicaNode.class, Words.none().with("subject", subject.label()), count);
    }

    /** Has the first {@code members} nodes form a cluster, or the others of them join it. */
    Replicas join(int members) throws IOException, InterruptedException {
        Words order = Words.none().with("seed", addresses.get(0)).with("members", members);
        Child.askAll(children.subList(0, members), "join", order, LIMIT);
        return this;
    }

    Words ask(int node, String command, Words order) throws IOException, InterruptedException {
        return children.get(node).ask(command, order, LIMIT);
    }

    /** Begins a command; {@link #answer} waits for its end. */
    void say(int node, String command, Words order) throws IOException {
        children.get(node).say(command, order);
    }

    Words answer(int node) throws InterruptedException {
        return children.get(node).answer(LIMIT);
    }

    /** Has all nodes do something at the same time. */
    List<Words> askAll(String command, Words order) throws IOException, InterruptedException {
        return Child.askAll(children, command, order, LIMIT);
    }

    /** Cuts the first two off from each other, or heals that: {@code cut} or {@code heal}. */
    void link(String command) throws IOException, InterruptedException {
        ask(0, command, Words.none().with("other", addresses.get(1)));
        ask(1, command, Words.none().with("other", addresses.get(0)));
    }

    /** What all nodes have sent so far for their replicated data. */
    double bytes() throws IOException, InterruptedException {
        double sum = 0;
        for (Words sent : askAll("bytes", Words.none())) {
            sum += sent.value("bytes");
        }
        return sum;
    }

    @Override
    public void close() {
        children.forEach(Child::close);
    }
}
