package dev.muster.simulation.exploration;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.Downing;
import dev.muster.membership.lease.Message;
import dev.muster.membership.lease.Output;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import dev.muster.simulation.Digest;
import dev.muster.simulation.downing.Bits;
import dev.muster.simulation.downing.Cast;
import dev.muster.simulation.downing.ClusterViews;
import dev.muster.simulation.downing.Daemon;
import dev.muster.simulation.downing.Gossip;
import dev.muster.simulation.downing.LinkSets;
import dev.muster.simulation.downing.Scenario;
import dev.muster.simulation.downing.Scenario.Disturbance;
import dev.muster.simulation.downing.World.Violation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A small cluster in rounds. In each, those who run renew their leases, hear each other where links are open, tell who is silent,
 * gossip, and lead; so between two disturbances everything follows. What comes to a paused run waits.
 */
final class SmallWorld {
    private final Scenario scenario;
    private final Cast cast;
    private final Site[] sites;
    private final Queue<Letter> letters = new ArrayDeque<>();
    private int links;
    private int delayed;
    private long nowNanos;
    private boolean hasSpoken;

    record Letter(int from, int to, Message message) {}

    /** One run, with what it holds of others. */
    private static final class Site {
        Daemon daemon;
        Downing core;
        Gossip shown;
        boolean isRunning;
        boolean isPaused;
        long cleared;
        final int[] silentRounds;
        final long[] goneNanos;
        final List<Letter> waiting = new ArrayList<>();

        Site(int runs, Daemon daemon, Downing core) {
            this.daemon = daemon;
            this.core = core;
            this.shown = daemon.gossip();
            this.silentRounds = new int[runs];
            this.goneNanos = new long[runs];
            Arrays.fill(goneNanos, Long.MAX_VALUE);
        }
    }

    SmallWorld(Scenario scenario) {
        this.scenario = scenario;
        this.cast = new Cast(scenario.nodes() + scenario.strangers(), 1);
        this.sites = new Site[cast.runs];
        this.links = (1 << (cast.runs * cast.runs)) - 1;
        for (int run = 0; run < cast.runs; run++) {
            Downing core = new Downing(cast.node(run), scenario.settings(), 0, scenario.off());
            sites[run] = new Site(cast.runs, new Daemon(cast, run, 2), core);
        }
        sites[0].isRunning = true;
        sites[0].daemon.form();
        for (int run = 1; run < scenario.nodes(); run++) {
            join(run);
        }
    }

    private SmallWorld(SmallWorld from) {
        scenario = from.scenario;
        cast = from.cast;
        links = from.links;
        delayed = from.delayed;
        nowNanos = from.nowNanos;
        hasSpoken = from.hasSpoken;
        sites = new Site[cast.runs];
        for (int run = 0; run < cast.runs; run++) {
            Site old = from.sites[run];
            Downing fresh = new Downing(cast.node(run), scenario.settings(), 0, scenario.off());
            Site site = new Site(cast.runs, old.daemon.copy(), Snapshots.copy(old.core, fresh));
            site.shown = old.shown;
            site.isRunning = old.isRunning;
            site.isPaused = old.isPaused;
            site.cleared = old.cleared;
            System.arraycopy(old.silentRounds, 0, site.silentRounds, 0, cast.runs);
            System.arraycopy(old.goneNanos, 0, site.goneNanos, 0, cast.runs);
            site.waiting.addAll(old.waiting);
            sites[run] = site;
        }
    }

    SmallWorld copy() {
        return new SmallWorld(this);
    }

    // ---- disturbances
    // ------------------------------------------------------------------------------------------------

    /** All that may be disturbed now. */
    List<Disturbance> disturbances() {
        List<Disturbance> all = new ArrayList<>();
        for (Disturbance.Kind kind : scenario.kinds()) {
            for (int what : choices(kind)) {
                all.add(new Disturbance(kind, what));
            }
        }
        return all;
    }

    private List<Integer> choices(Disturbance.Kind kind) {
        List<Integer> choices = new ArrayList<>();
        if (kind == Disturbance.Kind.LINKS) {
            choices.addAll(LinkSets.of(cast.runs, scenario.links()));
            choices.remove((Integer) links);
            return choices;
        }
        for (int from = 0; from < cast.runs; from++) {
            for (int to = 0; kind == Disturbance.Kind.DELAY && to < cast.runs; to++) {
                if (from != to) {
                    choices.add(from * cast.runs + to);
                }
            }
            if (kind != Disturbance.Kind.DELAY && isPossible(kind, from)) {
                choices.add(from);
            }
        }
        return choices;
    }

    private boolean isPossible(Disturbance.Kind kind, int run) {
        return switch (kind) {
            case PAUSE -> isAlive(run);
            case CRASH, LEAVE -> isActive(run);
            case JOIN -> run >= scenario.nodes() && !sites[run].isRunning && !sites[run].daemon.isMember();
            case LINKS, DELAY -> false;
        };
    }

    void disturb(Disturbance disturbance) {
        int what = disturbance.what();
        switch (disturbance.kind()) {
            case LINKS -> links = what;
            case DELAY -> {
                delayed ^= 1 << what;
                release(what % cast.runs);
            }
            case PAUSE -> {
                sites[what].isPaused = !sites[what].isPaused;
                release(what);
            }
            case CRASH -> sites[what].isRunning = false;
            case LEAVE -> {
                sites[what].daemon.leave(what);
                look(what);
            }
            case JOIN -> join(what);
        }
    }

    /** What waits for {@code run} arrives, unless it still has to wait; what comes late comes twice. */
    private void release(int run) {
        List<Letter> waiting = List.copyOf(sites[run].waiting);
        sites[run].waiting.clear();
        letters.addAll(waiting);
        letters.addAll(waiting);
        deliver();
    }

    private void join(int run) {
        for (int other = 0; other < cast.runs; other++) {
            if (other != run
                    && isActive(other)
                    && isOpen(run, other)
                    && isOpen(other, run)
                    && sites[other].daemon.join(run)) {
                sites[run].isRunning = true;
                sites[run].daemon.welcome(sites[other].daemon.gossip());
                look(other);
                look(run);
                return;
            }
        }
    }

    // ---- a round
    // -----------------------------------------------------------------------------------------------------

    /** The next half of a round: in one they speak of leases, in the other Pekko does its part. */
    void step() {
        hasSpoken = !hasSpoken;
        if (hasSpoken) {
            speak();
        } else {
            moveOn();
        }
        check();
    }

    private void speak() {
        nowNanos += Scenario.ROUND_NANOS;
        for (int run = 0; run < cast.runs; run++) {
            if (isActive(run)) {
                carryOut(run, sites[run].core.tick(nowNanos));
                deliver();
            }
        }
    }

    private void moveOn() {
        for (int run = 0; run < cast.runs; run++) {
            if (isActive(run)) {
                reap(run);
            }
        }
        gossip();
        for (int run = 0; run < cast.runs; run++) {
            if (isActive(run)) {
                lead(run);
            }
        }
    }

    private void reap(int run) {
        Site site = sites[run];
        long unavailable = 0;
        for (int other = 0; other < cast.runs; other++) {
            boolean isHeard = isActive(other) && isOpen(run, other) && isOpen(other, run);
            site.silentRounds[other] = isHeard ? 0 : Math.min(scenario.doubtRounds() + 1, site.silentRounds[other] + 1);
            unavailable |= site.silentRounds[other] > scenario.doubtRounds() ? Bits.of(other) : 0;
        }
        site.cleared &= site.daemon.gossip().members();
        site.daemon.reap(unavailable | site.cleared);
        look(run);
    }

    private void gossip() {
        for (int from = 0; from < cast.runs; from++) {
            for (int to = 0; to < cast.runs; to++) {
                if (from != to && isActive(from) && Bits.has(sites[from].daemon.peers(), to)) {
                    tell(from, to);
                }
            }
        }
    }

    private void tell(int from, int to) {
        if (isOpen(from, to) && isActive(to)) {
            boolean isAnswered = sites[to].daemon.receive(from, sites[from].daemon.gossip());
            look(to);
            if (isAnswered && isOpen(to, from) && Bits.has(sites[to].daemon.peers(), from)) {
                sites[from].daemon.receive(to, sites[to].daemon.gossip());
                look(from);
            }
        }
    }

    private void lead(int run) {
        Daemon daemon = sites[run].daemon;
        daemon.act();
        if (daemon.isExiting() && !daemon.isOver() && Bits.has(daemon.gossip().seen(), run)) {
            Bits.forEach(daemon.exited(), leader -> {
                if (isActive(leader) && isOpen(run, leader)) {
                    sites[leader].daemon.exitingConfirmed(run);
                }
            });
        }
        if (!daemon.isOver()) {
            look(run);
        }
    }

    /** Shows the core what has changed. */
    private void look(int run) {
        Site site = sites[run];
        Gossip next = site.daemon.gossip();
        if (next.looksLike(site.shown)) {
            return;
        }
        long removed = site.shown.members() & ~next.members();
        Bits.forEach(removed, other -> site.goneNanos[other] = nowNanos);
        site.shown = next;
        long doubted = next.unreachableFromAny(next.members());
        SortedMap<NodeId, Status> statuses = new TreeMap<>();
        Bits.forEach(
                next.members(),
                other -> statuses.put(cast.node(other), Bits.has(doubted, other) ? Status.UNREACHABLE : Status.ALIVE));
        carryOut(run, site.core.look(nowNanos, ClusterViews.of(cast, next, statuses, Isolation.CONNECTED)));
        deliver();
    }

    private void deliver() {
        for (Letter letter = letters.poll(); letter != null; letter = letters.poll()) {
            Site to = sites[letter.to()];
            if (to.isRunning && (to.isPaused || isDelayed(letter.from(), letter.to()))) {
                Letter newest = letter;
                to.waiting.removeIf(old -> old.from() == newest.from()
                        && old.message().getClass() == newest.message().getClass());
                to.waiting.add(letter);
            } else if (isActive(letter.to())) {
                carryOut(letter.to(), to.core.receive(nowNanos, cast.node(letter.from()), letter.message()));
            }
        }
    }

    private void carryOut(int run, List<Output> outputs) {
        Shell shell = new Shell(run);
        outputs.forEach(output -> output.handledBy(shell));
    }

    private final class Shell implements Output.Handler {
        private final int run;

        Shell(int run) {
            this.run = run;
        }

        @Override
        public void send(Output.Send output) {
            int to = cast.run(output.to());
            if (isOpen(run, to)) {
                letters.add(new Letter(run, to, output.message()));
            }
        }

        @Override
        public void tryPort(Output.Try output) {
            int other = cast.run(output.node());
            boolean hasEnded = !sites[other].isRunning || sites[other].daemon.isOver();
            boolean isAnswered = isOpen(run, other) && isOpen(other, run);
            Port port = !isAnswered ? Port.SILENT : hasEnded ? Port.REFUSED : Port.OPEN;
            carryOut(run, sites[run].core.tried(nowNanos, output.node(), port));
        }

        @Override
        public void lease(Output.Lease output) {
            // asked for when it matters
        }

        @Override
        public void entitled(Output.Entitled output) {
            // told to people only
        }

        @Override
        public void lapsed(Output.Lapsed output) {
            // told to people only
        }

        @Override
        public void unfenced(Output.Unfenced output) {
            sites[run].goneNanos[cast.run(output.node())] = output.untilNanos();
        }

        @Override
        public void cleared(Output.Cleared output) {
            sites[run].cleared |= Bits.of(cast.run(output.node()));
            if (isEntitled(cast.run(output.node()))) {
                throw new Violation(output.node() + " is cleared by " + run + " while it holds a lease");
            }
        }

        @Override
        public void down(Output.Down output) {
            output.decision().victims().forEach(victim -> sites[run].daemon.down(cast.run(victim)));
            look(run);
        }

        @Override
        public void acquire(Output.Acquire output) {
            throw new AssertionError("no strategy here needs " + output);
        }

        @Override
        public void release(Output.Release output) {
            throw new AssertionError("no strategy here needs " + output);
        }

        @Override
        public void consult(Output.Consult output) {
            throw new AssertionError("there is no store here");
        }

        @Override
        public void write(Output.Write output) {
            throw new AssertionError("there is no store here");
        }
    }

    // ---- what must hold
    // ----------------------------------------------------------------------------------------------

    /** What one takes over from another, that one must not act for any more. */
    private void check() {
        for (int old = 0; old < cast.runs; old++) {
            if (!isEntitled(old)) {
                continue;
            }
            for (int coordinator = 0; coordinator < cast.runs; coordinator++) {
                Gossip seen = sites[coordinator].daemon.gossip();
                boolean isGivenAway = coordinator != old
                        && isAlive(coordinator)
                        && sites[coordinator].goneNanos[old] <= nowNanos
                        && Bits.has(seen.in(Phase.UP, Phase.LEAVING), coordinator);
                for (int heir = 0; isGivenAway && heir < cast.runs; heir++) {
                    if (heir != old && seen.isMember(heir) && isEntitled(heir)) {
                        throw new Violation(
                                old + " and " + heir + " may both act, as " + old + " is gone for " + coordinator);
                    }
                }
            }
        }
    }

    private boolean isEntitled(int run) {
        return isAlive(run) && sites[run].core.isEntitled(nowNanos);
    }

    private boolean isAlive(int run) {
        return sites[run].isRunning && !sites[run].daemon.isOver();
    }

    private boolean isActive(int run) {
        return isAlive(run) && !sites[run].isPaused;
    }

    private boolean isDelayed(int from, int to) {
        return ((delayed >>> (from * cast.runs + to)) & 1) != 0;
    }

    private boolean isOpen(int from, int to) {
        return (links >>> (from * cast.runs + to) & 1) != 0;
    }

    // ---- its state
    // ---------------------------------------------------------------------------------------------------

    Digest.Value digest() {
        Digest digest = new Digest();
        long horizonNanos = (4 + scenario.calmRounds()) * Scenario.ROUND_NANOS;
        Snapshots snapshots = new Snapshots(nowNanos, horizonNanos, digest);
        List<Gossip> gossips = new ArrayList<>();
        digest.add(links + ((long) delayed << 32));
        digest.add(hasSpoken ? 1 : 0);
        for (Site site : sites) {
            boolean isAlive = site.isRunning && !site.daemon.isOver();
            digest.add((isAlive ? 1 : 0) + (site.isPaused ? 2 : 0) + (site.daemon.isMember() ? 4 : 0));
            if (isAlive) {
                snapshots.add(
                        site.core, site.waiting.stream().map(Letter::message).toList());
                digest.add(site.cleared);
                site.daemon.digest(digest);
                gossips.add(site.daemon.gossip());
                gossips.add(site.shown);
                for (int other = 0; other < cast.runs; other++) {
                    digest.add(site.silentRounds[other]);
                    long gone = site.goneNanos[other];
                    digest.add(gone == Long.MAX_VALUE ? -1 : Math.max(gone - nowNanos, 0));
                }
                site.waiting.forEach(letter -> digest.add(letter.from()));
            }
        }
        Gossip.digest(gossips, digest);
        return digest.value();
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int run = 0; run < cast.runs; run++) {
            text.append("\n    ")
                    .append(run)
                    .append(isAlive(run) ? "" : " ended")
                    .append(isEntitled(run) ? " leased " : " ")
                    .append(sites[run].daemon.gossip());
        }
        return text.toString();
    }
}
