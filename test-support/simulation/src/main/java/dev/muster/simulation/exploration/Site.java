package dev.muster.simulation.exploration;

import dev.muster.membership.NodeId;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.Downing;
import dev.muster.membership.lease.Output;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import dev.muster.simulation.Digest;
import dev.muster.simulation.downing.Bits;
import dev.muster.simulation.downing.Cast;
import dev.muster.simulation.downing.ClusterViews;
import dev.muster.simulation.downing.Daemon;
import dev.muster.simulation.downing.Gossip;
import dev.muster.simulation.downing.SimulatedShell;
import dev.muster.simulation.downing.World.Violation;
import dev.muster.simulation.exploration.SmallWorld.Letter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** One run of a {@link SmallWorld}: the real core of downing, a model of Pekko Cluster, and what the run holds of others. */
final class Site implements SimulatedShell {
    final Daemon daemon;
    final Downing core;
    /** When each run is gone for this one, so that it gives that one's shards away. */
    final long[] goneNanos;

    final List<Letter> waiting = new ArrayList<>();
    boolean isRunning;
    boolean isPaused;

    private final SmallWorld world;
    private final Cast cast;
    private final int run;
    private final int[] silentRounds;
    private Gossip shown;
    private long cleared;

    Site(SmallWorld world, int run, Daemon daemon) {
        this.world = world;
        this.cast = world.cast;
        this.run = run;
        this.daemon = daemon;
        this.core = new Downing(cast.node(run), world.scenario.settings(), 0, world.scenario.off());
        this.shown = daemon.gossip();
        this.silentRounds = new int[cast.runs];
        this.goneNanos = new long[cast.runs];
        Arrays.fill(goneNanos, Long.MAX_VALUE);
    }

    Site copyInto(SmallWorld other) {
        Site site = new Site(other, run, daemon.copy());
        Snapshots.copy(core, site.core);
        site.shown = shown;
        site.isRunning = isRunning;
        site.isPaused = isPaused;
        site.cleared = cleared;
        System.arraycopy(silentRounds, 0, site.silentRounds, 0, cast.runs);
        System.arraycopy(goneNanos, 0, site.goneNanos, 0, cast.runs);
        site.waiting.addAll(waiting);
        return site;
    }

    boolean isAlive() {
        return isRunning && !daemon.isOver();
    }

    /** Tells the daemon who has been silent for too long. */
    void reap() {
        int doubtRounds = world.scenario.doubtRounds();
        long unavailable = 0;
        for (int other = 0; other < cast.runs; other++) {
            boolean isHeard = world.isActive(other) && world.isOpen(run, other) && world.isOpen(other, run);
            silentRounds[other] = isHeard ? 0 : Math.min(doubtRounds + 1, silentRounds[other] + 1);
            unavailable |= silentRounds[other] > doubtRounds ? Bits.of(other) : 0;
        }
        cleared &= daemon.gossip().members();
        daemon.reap(unavailable | cleared);
        look();
    }

    /** Shows the core what has changed. */
    void look() {
        Gossip next = daemon.gossip();
        if (next.looksLike(shown)) {
            return;
        }
        Bits.forEach(shown.members() & ~next.members(), removed -> goneNanos[removed] = world.nowNanos());
        shown = next;
        long doubted = next.unreachableFromAny(next.members());
        SortedMap<NodeId, Status> statuses = new TreeMap<>();
        Bits.forEach(
                next.members(),
                other -> statuses.put(cast.node(other), Bits.has(doubted, other) ? Status.UNREACHABLE : Status.ALIVE));
        carryOut(core.look(world.nowNanos(), ClusterViews.of(cast, next, statuses, Isolation.CONNECTED)));
        world.deliver();
    }

    void carryOut(List<Output> outputs) {
        outputs.forEach(output -> output.handledBy(this));
    }

    @Override
    public void send(Output.Send output) {
        world.post(new Letter(run, cast.run(output.to()), output.message()));
    }

    @Override
    public void tryPort(Output.Try output) {
        int other = cast.run(output.node());
        boolean isAnswered = world.isOpen(run, other) && world.isOpen(other, run);
        Port port = !isAnswered ? Port.SILENT : world.isAlive(other) ? Port.OPEN : Port.REFUSED;
        carryOut(core.tried(world.nowNanos(), output.node(), port));
    }

    @Override
    public void unfenced(Output.Unfenced output) {
        goneNanos[cast.run(output.node())] = output.untilNanos();
    }

    @Override
    public void cleared(Output.Cleared output) {
        cleared |= Bits.of(cast.run(output.node()));
        if (world.isEntitled(cast.run(output.node()))) {
            throw new Violation(output.node() + " is cleared by " + run + " while it holds a lease");
        }
    }

    @Override
    public void down(Output.Down output) {
        output.decision().victims().forEach(victim -> daemon.down(cast.run(victim)));
        look();
    }

    @Override
    public void consult(Output.Consult output) {
        throw new AssertionError("there is no store here");
    }

    @Override
    public void write(Output.Write output) {
        throw new AssertionError("there is no store here");
    }

    /** Adds its state, but for its gossips: those of all runs are digested together. */
    void digest(Digest digest, Snapshots snapshots, List<Gossip> gossips) {
        digest.add((isAlive() ? 1 : 0) + (isPaused ? 2 : 0) + (daemon.isMember() ? 4 : 0));
        if (isAlive()) {
            snapshots.add(core, waiting.stream().map(Letter::message).toList());
            digest.add(cleared);
            daemon.digest(digest);
            gossips.add(daemon.gossip());
            gossips.add(shown);
            for (int other = 0; other < cast.runs; other++) {
                digest.add(silentRounds[other]);
                long gone = goneNanos[other];
                digest.add(gone == Long.MAX_VALUE ? -1 : Math.max(gone - world.nowNanos(), 0));
            }
            waiting.forEach(letter -> digest.add(letter.from()));
        }
    }
}
