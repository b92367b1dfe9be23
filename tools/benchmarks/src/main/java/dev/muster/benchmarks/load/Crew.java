package dev.muster.benchmarks.load;

import dev.muster.benchmarks.measure.Entrant;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Words;
import dev.muster.harness.WorkFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Supplier;

/** The nodes of one subject, each in its own JVM with the same flags. Closing it ends them. */
public final class Crew implements AutoCloseable {
    /**
     * The flags of every JVM that is measured. New objects lie in so few pages that warm-up touches them all; else a short run would measure
     * the first touch of each.
     */
    public static final List<String> FLAGS = List.of("-Xms2g", "-Xmx2g", "-Xmn256m", "-XX:+UseG1GC");

    private final Plan plan;
    private final Path folder;
    private final Lodging lodging;
    private final List<Place> places = new ArrayList<>();
    private final List<Child> children = new ArrayList<>();

    /**
     * What a crew is made of.
     *
     * @param main the class that serves the commands of the case
     * @param entrant the subject
     * @param members how many nodes must be there before the first shard gets a host
     * @param shards of each entity type
     * @param passivateAfter how long an entity of the light kind may be idle
     */
    public record Plan(Class<?> main, Entrant entrant, int members, int shards, Duration passivateAfter) {
        /** For a subject of this checkout. */
        public Plan(Class<?> main, Kind kind, int members, int shards, Duration passivateAfter) {
            this(main, Entrant.own(kind.label()), members, shards, passivateAfter);
        }
    }

    /**
     * Where its nodes live.
     *
     * @param places gives each node a place of its own
     * @param flags of the JVMs there, after {@link #FLAGS}, so that they win
     */
    public record Lodging(Supplier<Place> places, List<String> flags) {
        /** Copies the flags. */
        public Lodging {
            flags = List.copyOf(flags);
        }
    }

    private Crew(Plan plan, Path folder, Lodging lodging) {
        this.plan = plan;
        this.folder = folder;
        this.lodging = lodging;
    }

    /** Says in {@code sheet} what is the same for all nodes. */
    public static void describeMachine(Sheet sheet) {
        sheet.note(Runtime.getRuntime().availableProcessors() + " processors, Java " + Runtime.version()
                + ", each node with " + String.join(" ", FLAGS));
    }

    /** The same, and what is set on the Pekko side. */
    public static void describe(Sheet sheet) {
        describeMachine(sheet);
        sheet.note("stock Pekko: " + PekkoSystem.describe());
    }

    /** A crew without nodes. */
    public static Crew of(Plan plan) throws IOException {
        return of(plan, new Lodging(Place::free, List.of()));
    }

    /** A crew without nodes, which will live as {@code lodging} says. */
    public static Crew of(Plan plan, Lodging lodging) throws IOException {
        return new Crew(plan, Files.createTempDirectory("muster-bench"), lodging);
    }

    /** Starts {@code count} nodes at once and waits until they are up. */
    public Crew start(int count) throws IOException, InterruptedException {
        return start(count, OptionalInt.empty());
    }

    /** As {@link #start(int)}; the nodes are bound to one processor each, in turn, from {@code firstCore} on. */
    public Crew start(int count, OptionalInt firstCore) throws IOException, InterruptedException {
        int before = children.size();
        try {
            for (int index = before; index < before + count; index++) {
                places.add(lodging.places().get());
                children.add(launch(index, 0, core(firstCore, index - before)));
            }
            for (Child child : children.subList(before, children.size())) {
                child.awaitReady();
            }
            return this;
        } catch (IOException | InterruptedException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Starts a node in the place of one that has ended, and waits until it is up; it joins through another that runs. */
    public void replace(int index, int other) throws IOException, InterruptedException {
        children.get(index).close();
        children.set(index, launch(index, other, OptionalInt.empty()));
        children.get(index).awaitReady();
    }

    /** The subject. */
    public String label() {
        return plan.entrant().label();
    }

    /** A node, in the order of their start. */
    public Child child(int index) {
        return children.get(index);
    }

    /** All nodes that were started. */
    public List<Child> children() {
        return List.copyOf(children);
    }

    /** Where a node listens, in the order of their start. */
    public Place place(int index) {
        return places.get(index);
    }

    /** A folder that goes with the crew. */
    public Path folder() {
        return folder;
    }

    @Override
    public void close() throws IOException {
        children.forEach(Child::close);
        WorkFolder.delete(folder);
    }

    /** System properties reach the configuration of all subjects alike. */
    private List<String> flags() {
        List<String> flags = new ArrayList<>(FLAGS);
        flags.add("-Dpekko.cluster.min-nr-of-members=" + plan.members());
        flags.add("-Dpekko.cluster.sharding.rebalance-interval=2s");
        flags.addAll(lodging.flags());
        return flags;
    }

    private static OptionalInt core(OptionalInt firstCore, int offset) {
        return firstCore.isEmpty()
                ? firstCore
                : OptionalInt.of(
                        (firstCore.getAsInt() + offset) % Runtime.getRuntime().availableProcessors());
    }

    private Child launch(int index, int seed, OptionalInt core) throws IOException {
        Site site = new Site(
                places.get(index), places.get(seed), plan.shards(), plan.passivateAfter(), folder.resolve("n" + index));
        Words words = site.words().with("kind", plan.entrant().subject()).with("folder", folder);
        List<String> flags = flags();
        // Else connections leave from another address, and a filter between the nodes' own ones does not see them.
        flags.add("-Dpekko.remote.artery.advanced.tcp.outbound-client-hostname="
                + places.get(index).host());
        Child.Program program = new Child.Program(plan.entrant().classPath(), plan.main());
        return Child.start(label() + " " + index, program, flags, words, core);
    }
}
