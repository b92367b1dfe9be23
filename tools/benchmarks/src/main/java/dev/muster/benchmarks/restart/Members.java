package dev.muster.benchmarks.restart;

import dev.muster.benchmarks.load.Place;
import dev.muster.benchmarks.load.Site;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Machine;
import dev.muster.benchmarks.process.Words;
import dev.muster.harness.WorkFolder;
import dev.muster.runtime.Profile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The nodes of one cluster, each in its own JVM, at addresses that they keep when they are restarted. */
final class Members implements AutoCloseable {
    /** Code that has not run before has to run at once, and several JVMs share a few processors. */
    static final List<String> FLAGS = List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m");

    private static final Duration LIMIT = Duration.ofMinutes(3);

    private final Contender contender;
    private final Profile profile;
    private final int shards;
    private final int entities;
    private final Path folder = Files.createTempDirectory("muster-bench");
    private final List<Place> places;
    private final List<Child> children = new ArrayList<>();
    private OptionalInt ended = OptionalInt.empty();

    /** Starts {@code nodes} nodes at once and waits until all are members. */
    Members(Contender contender, int nodes, int shards, int entities, Profile profile)
            throws IOException, InterruptedException {
        this.contender = contender;
        this.profile = profile;
        this.shards = shards;
        this.entities = entities;
        this.places = Machine.freePorts(nodes).stream()
                .map(port -> new Place("127.0.0.1", port))
                .toList();
        try {
            for (int node = 0; node < nodes; node++) {
                children.add(launch(node, 0));
            }
            for (Child child : children) {
                child.awaitReady();
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private Child launch(int node, int seed) throws IOException {
        Words words = new Site(places.get(node), places.get(seed), shards, Site.NEVER, folder.resolve("n" + node))
                .words()
                .with("kind", contender.label())
                .with("entities", entities)
                .with("folder", folder)
                .with("places", places.stream().map(Place::address).collect(Collectors.joining(",")));
        List<String> flags = new ArrayList<>(FLAGS);
        flags.addAll(contender.flags());
        flags.add("-Dmuster.profile=" + profile.name().toLowerCase(Locale.ROOT));
        return Child.start(contender.label() + " " + node, RestartNode.class, flags, words);
    }

    /** Has each node ask all entities, so that these exist and it knows where. */
    void fill() throws IOException, InterruptedException {
        for (int node = 0; node < children.size(); node++) {
            ask(node, "fill");
        }
    }

    /** Has a node do something and returns what it found. */
    Words ask(int node, String command) throws IOException, InterruptedException {
        return children.get(node).ask(command, Words.none(), LIMIT);
    }

    /** All other nodes ask entities at a fixed rate, for so long. */
    List<Child> callWithout(List<Integer> nodes, int rate, int seconds) throws IOException {
        List<Child> callers = IntStream.range(0, children.size())
                .filter(other -> !nodes.contains(other))
                .mapToObj(children::get)
                .toList();
        for (Child caller : callers) {
            caller.say("call", Words.none().with("rate", rate).with("seconds", seconds));
        }
        return callers;
    }

    /** What a caller has found. */
    static Words found(Child caller) throws InterruptedException {
        return caller.answer(LIMIT);
    }

    /** Ends a node at once. */
    void kill(int node) {
        children.get(node).kill();
        ended = OptionalInt.of(node);
    }

    /** Holds a node still for good. */
    void pause(int node) throws IOException, InterruptedException {
        children.get(node).pause();
    }

    /** Has a node leave in good order, and waits until it has. */
    void leave(int node) throws IOException, InterruptedException {
        ask(node, "leave");
        ended = OptionalInt.of(node);
    }

    /** Starts the node that has ended once more, and waits until it is a member; false if none has. */
    boolean restartEnded() throws IOException, InterruptedException {
        if (ended.isEmpty()) {
            return false;
        }
        int node = ended.getAsInt();
        ended = OptionalInt.empty();
        children.get(node).close();
        children.set(node, launch(node, (node + 1) % children.size()));
        children.get(node).awaitReady();
        return true;
    }

    @Override
    public void close() throws IOException {
        children.forEach(Child::kill);
        children.forEach(Child::close);
        WorkFolder.delete(folder);
    }
}
