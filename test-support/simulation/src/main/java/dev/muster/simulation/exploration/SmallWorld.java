package dev.muster.simulation.exploration;

import dev.muster.membership.downing.Phase;
import dev.muster.membership.lease.Message;
import dev.muster.simulation.Digest;
import dev.muster.simulation.downing.Bits;
import dev.muster.simulation.downing.Cast;
import dev.muster.simulation.downing.Daemon;
import dev.muster.simulation.downing.Gossip;
import dev.muster.simulation.downing.LinkSets;
import dev.muster.simulation.downing.Scenario;
import dev.muster.simulation.downing.Scenario.Disturbance;
import dev.muster.simulation.downing.World.Violation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * A small cluster in rounds. In each, those who run renew their leases, hear each other where links are open, tell who is silent,
 * gossip, and lead; so between two disturbances everything follows. What comes to a paused run waits.
 */
final class SmallWorld {
    final Scenario scenario;
    final Cast cast;
    private final Site[] sites;
    private final Queue<Letter> letters = new ArrayDeque<>();
    private int links;
    private int delayed;
    private long nowNanos;
    private boolean hasSpoken;

    record Letter(int from, int to, Message message) {}

    SmallWorld(Scenario scenario) {
        this.scenario = scenario;
        this.cast = new Cast(scenario.nodes() + scenario.strangers(), 1);
        this.sites = new Site[cast.runs];
        this.links = (1 << (cast.runs * cast.runs)) - 1;
        for (int run = 0; run < cast.runs; run++) {
            sites[run] = new Site(this, run, new Daemon(cast, run, 2));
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
            sites[run] = from.sites[run].copyInto(this);
        }
    }

    SmallWorld copy() {
        return new SmallWorld(this);
    }

    // ---- disturbances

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
                sites[what].look();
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
                sites[other].look();
                sites[run].look();
                return;
            }
        }
    }

    // ---- a round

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
                sites[run].carryOut(sites[run].core.tick(nowNanos));
                deliver();
            }
        }
    }

    private void moveOn() {
        for (int run = 0; run < cast.runs; run++) {
            if (isActive(run)) {
                sites[run].reap();
            }
        }
        gossip();
        for (int run = 0; run < cast.runs; run++) {
            if (isActive(run)) {
                lead(run);
            }
        }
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
            sites[to].look();
            if (isAnswered && isOpen(to, from) && Bits.has(sites[to].daemon.peers(), from)) {
                sites[from].daemon.receive(to, sites[to].daemon.gossip());
                sites[from].look();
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
            sites[run].look();
        }
    }

    long nowNanos() {
        return nowNanos;
    }

    /** Sends {@code letter}, unless its link is cut. */
    void post(Letter letter) {
        if (isOpen(letter.from(), letter.to())) {
            letters.add(letter);
        }
    }

    void deliver() {
        for (Letter letter = letters.poll(); letter != null; letter = letters.poll()) {
            Site to = sites[letter.to()];
            if (to.isRunning && (to.isPaused || isDelayed(letter.from(), letter.to()))) {
                Letter newest = letter;
                to.waiting.removeIf(old -> old.from() == newest.from()
                        && old.message().getClass() == newest.message().getClass());
                to.waiting.add(letter);
            } else if (isActive(letter.to())) {
                to.carryOut(to.core.receive(nowNanos, cast.node(letter.from()), letter.message()));
            }
        }
    }

    // ---- what must hold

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

    boolean isEntitled(int run) {
        return isAlive(run) && sites[run].core.isEntitled(nowNanos);
    }

    boolean isAlive(int run) {
        return sites[run].isAlive();
    }

    boolean isActive(int run) {
        return isAlive(run) && !sites[run].isPaused;
    }

    private boolean isDelayed(int from, int to) {
        return ((delayed >>> (from * cast.runs + to)) & 1) != 0;
    }

    boolean isOpen(int from, int to) {
        return (links >>> (from * cast.runs + to) & 1) != 0;
    }

    // ---- its state

    Digest.Value digest() {
        Digest digest = new Digest();
        long horizonNanos = (4 + scenario.calmRounds()) * Scenario.ROUND_NANOS;
        Snapshots snapshots = new Snapshots(nowNanos, horizonNanos, digest);
        List<Gossip> gossips = new ArrayList<>();
        digest.add(links + ((long) delayed << 32));
        digest.add(hasSpoken ? 1 : 0);
        for (Site site : sites) {
            site.digest(digest, snapshots, gossips);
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
