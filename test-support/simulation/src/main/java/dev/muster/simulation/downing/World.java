package dev.muster.simulation.downing;

import dev.muster.faults.Delay;
import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.LinkFaults;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.Rule;
import dev.muster.simulation.Marks;
import dev.muster.simulation.Staging;
import dev.muster.simulation.VirtualNetwork;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** One cluster on a virtual network: who runs where, and what must hold at every instant. */
public final class World implements Staging.Hooks {
    static final long MILLISECOND = 1_000_000;
    static final String[] MARKS = {"downed", "crash-known", "lost", "unfenced", "refused-to-act", "left"};

    private static final int SHARDS = 4;
    private static final int LOST_CONNECTIONS = 3;
    private static final long RESTART_NANOS = 1_000 * MILLISECOND;
    private static final long STEP_NANOS = 250 * MILLISECOND;

    final Plan plan;
    final Cast cast;
    final Set<Rule> off;
    final Shards shards = new Shards(SHARDS);
    final Marks marks = Marks.of(MARKS);
    final VirtualNetwork<Frame> network;
    final @Nullable Founding founding;
    final SharedRecord record;
    private final BiFunction<World, Node, Detector> detection;
    private final SplittableRandom random;
    private final @Nullable Node[] nodes;
    private final int[] lives;

    /** With a cheap stand-in for failure detection. */
    World(long seed, Plan plan, Set<Rule> off) {
        this(seed, plan, off, (world, node) -> new Silence(world.cast, node.run, plan.silenceNanos(), node::clock));
    }

    /** With formation, too: nobody is of a cluster at first. */
    World(long seed, Plan plan, Set<Rule> off, Founding founding) {
        this(
                seed,
                plan,
                off,
                (world, node) -> new Silence(world.cast, node.run, plan.silenceNanos(), node::clock),
                founding);
    }

    World(long seed, Plan plan, Set<Rule> off, BiFunction<World, Node, Detector> detection) {
        this(seed, plan, off, detection, null);
    }

    private World(
            long seed,
            Plan plan,
            Set<Rule> off,
            BiFunction<World, Node, Detector> detection,
            @Nullable Founding founding) {
        this.founding = founding;
        this.plan = plan;
        this.detection = detection;
        this.off = off;
        this.cast = new Cast(plan.addresses(), Bits.MOST / plan.addresses());
        this.network = new VirtualNetwork<>(seed);
        this.random = network.random("world");
        this.nodes = new @Nullable Node[plan.addresses()];
        this.lives = new int[plan.addresses()];
        this.record = new SharedRecord(this);
        network.faults(LinkFaults.quiet().withDelay(Delay.between(200_000, 500_000)));
        begin();
    }

    /** All who are there from the beginning are members, up, and know it. */
    private void begin() {
        List<Node> first = new ArrayList<>();
        for (int address = 0; address < plan.addresses() - plan.late(); address++) {
            first.add(start(address));
        }
        if (founding == null) {
            Settling.settle(first);
        }
        for (int address = plan.addresses() - plan.late(); address < plan.addresses(); address++) {
            int late = address;
            network.at(random.nextLong(plan.chaosNanos()), () -> startIfFree(late));
        }
        for (long leaveNanos : plan.leavesNanos()) {
            network.at(leaveNanos, this::letSomebodyLeave);
        }
        SplittableRandom losses = network.random("connections");
        losses.longs(LOST_CONNECTIONS, 0, plan.chaosNanos())
                .forEach(lossNanos -> network.at(lossNanos, () -> loseConnection(losses)));
    }

    private void letSomebodyLeave() {
        Node node = nodes[random.nextInt(nodes.length)];
        if (node != null && network.isRunning(node.name) && !network.isPaused(node.name)) {
            marks.hit("left");
            node.leave();
        }
    }

    // ---- who runs

    private Node start(int address) {
        Node node = new Node(this, address + lives[address]++ * cast.addresses);
        nodes[address] = node;
        node.begin();
        return node;
    }

    void startIfFree(int address) {
        if (nodes[address] == null && lives[address] * cast.addresses < cast.runs) {
            start(address);
        }
    }

    /** Whoever does not run is started. */
    void startAll() {
        for (int address = 0; address < cast.addresses; address++) {
            startIfFree(address);
        }
    }

    /** Its process ends by itself; whoever keeps it running starts it again. */
    void ended(Node node) {
        crash(node);
        network.at(network.nowNanos() + RESTART_NANOS, () -> startIfFree(cast.addressOf(node.run)));
    }

    /** Its process ends, and nobody starts it again. */
    void crash(Node node) {
        crashed(cast.addressOf(node.run));
        network.crash(node.name);
    }

    private void crashed(int address) {
        Node node = nodes[address];
        if (node != null) {
            node.end();
            nodes[address] = null;
            if (!plan.isHostLost()) {
                running().forEach(other -> closeConnection(other, node));
            }
        }
    }

    /** Its operating system tells the other end, if that is reached. */
    private void closeConnection(Node held, Node by) {
        if (!network.isCut(by.name, held.name)) {
            network.after(held.name, MILLISECOND, () -> held.parted(by.run));
        }
    }

    /** Something between two nodes ends a connection that both are still there for. */
    private void loseConnection(SplittableRandom losses) {
        List<Node> running = running();
        if (!running.isEmpty()) {
            Node held = running.get(losses.nextInt(running.size()));
            closeConnection(held, running.get(losses.nextInt(running.size())));
        }
    }

    /** All that run now. */
    List<Node> running() {
        List<Node> running = new ArrayList<>();
        for (Node node : nodes) {
            if (node != null) {
                running.add(node);
            }
        }
        return running;
    }

    /** Who runs at {@code address} now. */
    Optional<Node> listening(int address) {
        return Optional.ofNullable(nodes[address]);
    }

    /** Whether there is no cluster left and it is up to {@code node} to form the next one, as formation would see to. */
    boolean mayForm(Node node) {
        List<Node> running = running();
        return running.get(0) == node && running.stream().noneMatch(each -> each.daemon.isMember());
    }

    /** Whether most of its members have it for one, too. What else it writes down as a coordinator, others never read. */
    boolean isHeeded(Node node) {
        long members = node.daemon.gossip().members();
        long heeding = running().stream()
                .filter(other -> Bits.has(members, other.run))
                .filter(other -> other.daemon.gossip().isMember(node.run))
                .count();
        return 2 * heeding > Long.bitCount(members);
    }

    private int addressOf(String name) {
        for (int address = 0; address < cast.addresses; address++) {
            if (Cast.nameOf(address).equals(name)) {
                return address;
            }
        }
        throw new IllegalArgumentException("name must be a node's, was " + name);
    }

    @Override
    public void restart(String name) {
        crashed(addressOf(name));
        startIfFree(addressOf(name));
    }

    @Override
    public void began(Fault fault) {
        if (fault.effect() instanceof Effect.Crash crash) {
            crashed(addressOf(crash.name()));
        }
    }

    Detector detectorOf(Node node) {
        return detection.apply(this, node);
    }

    /** What becomes of an attempt to connect to where {@code run} listens. */
    Port knock(Node from, int run) {
        int address = cast.addressOf(run);
        String there = Cast.nameOf(address);
        boolean isCut = network.isCut(from.name, there) || network.isCut(there, from.name);
        Node present = nodes[address];
        if (isCut) {
            return plan.acrossCuts();
        } else if (present == null) {
            return plan.isHostLost() ? Port.SILENT : Port.REFUSED;
        }
        return Port.OPEN;
    }

    // ---- its course

    /** Runs until all faults have ended. */
    void disturb() {
        Staging.apply(plan.faults(), network, this);
        network.runUntil(plan.chaosNanos());
    }

    /** Runs until all is well, which must be so within a bound; returns how long that took. */
    long recover() {
        long beganNanos = network.nowNanos();
        while (!isWell()) {
            if (network.nowNanos() - beganNanos > plan.mostRecoveryNanos()) {
                throw new Violation(
                        "all is not well " + plan.mostRecoveryNanos() / 1e9 + " s after the faults" + running());
            }
            network.runFor(STEP_NANOS);
        }
        return network.nowNanos() - beganNanos;
    }

    /** Whether all who run are up in the eyes of all, may act, and have every shard between them. */
    private boolean isWell() {
        List<Node> running = running();
        long all = 0;
        long served = 0;
        for (Node node : running) {
            all |= Bits.of(node.run);
            served |= node.isEntitled() ? node.hosted() : 0;
        }
        long everybody = all;
        return !running.isEmpty()
                && running.stream()
                        .allMatch(node -> node.isEntitled()
                                && node.daemon.gossip().members() == everybody
                                && node.daemon.gossip().in(Phase.UP) == everybody)
                && Long.bitCount(served) == shards.count();
    }

    /** What {@code course} breaks, and when. */
    Optional<String> brokenBy(Runnable course) {
        try {
            course.run();
            return Optional.empty();
        } catch (Violation broken) {
            return Optional.of(network.nowNanos() / 1e9 + " s: " + broken.getMessage());
        } catch (RuntimeException | AssertionError failure) {
            return Optional.of(network.nowNanos() / 1e9 + " s: failed: " + failure);
        }
    }

    // ---- what must hold

    /** The entities of a node act, as far as it lets them. */
    void acts(Node node) {
        if (node.hosted() != 0 && !node.isEntitled()) {
            marks.hit("refused-to-act");
        }
        check(node);
    }

    /** No entity may be able to act in two places. */
    void check(Node node) {
        long hosted = node.hosted();
        if (hosted == 0 || !node.isEntitled() || (founding != null && !founding.hasStore())) {
            return;
        }
        for (Node other : nodes) {
            if (other != null && other != node && (other.hosted() & hosted) != 0 && other.isEntitled()) {
                throw new Violation("runs " + node.run + " and " + other.run + " both act for a shard" + running());
            }
            if (other != null
                    && other.isEntitled()
                    && (node.daemon.gossip().members() & other.daemon.gossip().members()) == 0) {
                throw new Violation("runs " + node.run + " and " + other.run + " act for two clusters" + running());
            }
        }
    }

    void cleared(Node by, int victim) {
        Node node = nodes[cast.addressOf(victim)];
        if (node != null && node.run == victim && node.isEntitled()) {
            throw new Violation("run " + victim + " is cleared by " + by.run + " while it may act" + running());
        }
    }

    /** Whoever sees the same names the same victims in the same order. */
    void decided(Node by, Decision decision) {
        marks.hit(
                switch (decision.ground()) {
                    case CRASH -> "crash-known";
                    case SPLIT -> "downed";
                    case LOST, REMOVED, NO_LEASE -> "lost";
                });
        List<NodeId> ordered = List.copyOf(new TreeSet<>(decision.victims()));
        if (!decision.isOwnEnd() && !decision.victims().equals(ordered)) {
            throw new Violation(by.run + " names " + decision.victims() + ", others would name " + ordered);
        }
    }

    void removed(Node at, long runs) {
        if (runs != 0 && Bits.has(runs, at.run)) {
            throw new Violation(at.run + " has removed itself");
        }
    }

    /** Something that must never happen. */
    public static final class Violation extends RuntimeException {
        private static final long serialVersionUID = 1;

        public Violation(String message) {
            super(message);
        }
    }
}
