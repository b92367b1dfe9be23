package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.load.Site;
import dev.muster.benchmarks.measure.Entrant;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/** One cluster whose nodes are hit one after the other, and replaced. */
final class Trial implements AutoCloseable {
    /**
     * Code that has not run before has to run at once when a node dies. With the second compiler, several JVMs on a few processors would
     * spend the time on compiling.
     */
    static final List<String> FLAGS = List.of("-XX:TieredStopAtLevel=1", "-Xms128m", "-Xmx512m");

    private static final Duration LIMIT = Duration.ofSeconds(150);
    /** Three or five nodes that start at once on few processors would make each other wait. */
    private static final int STARTS_AT_ONCE = 2;

    /** Asks are under way when the node is hit. */
    private static final Duration BEFORE = Duration.ofMillis(500);

    private static final Duration LOOK = Duration.ofSeconds(1);
    /** Longer than the coordinator waits between two looks for shards to move, which is two seconds here. */
    private static final int CALM_LOOKS = 4;

    private static final int MOST_LOOKS = 120;

    private final Network network;
    private final Crew crew;
    private final int shards;
    private OptionalInt missing = OptionalInt.empty();

    private Trial(Network network, Crew crew, int shards) {
        this.network = network;
        this.crew = crew;
        this.shards = shards;
    }

    /** Starts a cluster of so many nodes, with an entity in each of so many shards. */
    static Trial start(Entrant entrant, int nodes, int shards) throws IOException, InterruptedException {
        Contender contender = Contender.labelled(entrant.subject());
        Entrant ofKind = new Entrant(entrant.label(), contender.kind().label(), entrant.classPath());
        Network network = Network.open();
        List<String> flags = new ArrayList<>(FLAGS);
        flags.addAll(contender.flags());
        Crew crew = Crew.of(
                new Crew.Plan(FailoverNode.class, ofKind, 1, shards, Site.NEVER),
                new Crew.Lodging(network::next, flags));
        Trial trial = new Trial(network, crew, shards);
        try {
            trial.start(nodes);
            return trial;
        } catch (IOException | InterruptedException | RuntimeException e) {
            trial.close();
            throw e;
        }
    }

    private void start(int nodes) throws IOException, InterruptedException {
        crew.start(1);
        while (crew.children().size() < nodes) {
            crew.start(Math.min(STARTS_AT_ONCE, nodes - crew.children().size()));
        }
        awaitShare(nodes - 1, 0);
    }

    /**
     * Hits a node, and waits until its entities have answered from elsewhere.
     *
     * @return for each phase when it was reached, in seconds since the fault, each entity or each other node
     */
    Map<String, double[]> hit(Fault fault) throws IOException, InterruptedException {
        int hit = victimOf(fault);
        missing = OptionalInt.of(hit);
        List<Integer> others = IntStream.range(0, crew.children().size())
                .filter(node -> node != hit)
                .boxed()
                .toList();
        Child caller = crew.child(others.get(0));
        for (int other : others) {
            crew.child(other)
                    .ask("follow", Words.none().with("address", crew.place(hit).address()), LIMIT);
        }
        caller.ask("call", Words.none().with("pid", crew.child(hit).pid()), LIMIT);
        Thread.sleep(BEFORE.toMillis());
        long faultNanos = System.nanoTime();
        strike(fault, hit);
        Words answers = caller.ask("answers", Words.none(), LIMIT);
        Map<String, double[]> phases = new LinkedHashMap<>();
        for (String phase : List.of("seen", "downed", "removed")) {
            phases.put(phase, new double[others.size()]);
        }
        for (int index = 0; index < others.size(); index++) {
            Words learned = crew.child(others.get(index)).ask("learned", Words.none(), LIMIT);
            for (Map.Entry<String, double[]> phase : phases.entrySet()) {
                phase.getValue()[index] = seconds(faultNanos, learned.text(phase.getKey()))[0];
            }
        }
        phases.put("owned", seconds(faultNanos, answers.text("owned")));
        phases.put("answered", seconds(faultNanos, answers.text("answered")));
        return phases;
    }

    /** Who is hit: the oldest node or the last of the others. */
    private int victimOf(Fault fault) throws IOException, InterruptedException {
        String oldest = crew.child(0).ask("oldest", Words.none(), LIMIT).text("address");
        return IntStream.range(0, crew.children().size())
                .filter(node -> crew.place(node).address().equals(oldest) == (fault == Fault.KILL_OLDEST))
                .reduce((first, last) -> last)
                .orElseThrow();
    }

    private void strike(Fault fault, int node) throws IOException, InterruptedException {
        switch (fault) {
            case KILL, KILL_OLDEST -> crew.child(node).kill();
            case PAUSE -> crew.child(node).pause();
            case CUT -> network.cutOff(node);
        }
    }

    /** Starts another node in the place of the one that was hit last, if any, and waits until that has its share. */
    void restore() throws IOException, InterruptedException {
        if (missing.isEmpty()) {
            return;
        }
        int node = missing.getAsInt();
        int other = node == 0 ? 1 : 0;
        crew.child(node).kill();
        network.heal(node);
        crew.replace(node, other);
        awaitShare(node, other);
    }

    private void awaitShare(int node, int other) throws IOException, InterruptedException {
        Words there = Words.none().with("pid", crew.child(node).pid());
        int least = shards / crew.children().size() / 2;
        int last = 0;
        int same = 0;
        for (int look = 0; same < CALM_LOOKS; look++) {
            if (look == MOST_LOOKS) {
                throw new IllegalStateException(
                        "a new node has " + last + " of " + shards + " entities after " + look + " looks");
            }
            Thread.sleep(LOOK.toMillis());
            int now = crew.child(other).ask("count-in", there, LIMIT).number("entities");
            same = now == last && now >= least ? same + 1 : 0;
            last = now;
        }
    }

    private static double[] seconds(long sinceNanos, String instants) {
        return Arrays.stream(instants.split(",", -1))
                .mapToDouble(instant -> (Long.parseLong(instant) - sinceNanos) / 1e9)
                .toArray();
    }

    @Override
    public void close() throws IOException {
        try (network) {
            crew.close();
        }
    }
}
