package dev.muster.simulation.downing;

import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Voter;
import dev.muster.simulation.Digest;

/**
 * One run's part in Pekko Cluster, as in its {@code ClusterCoreDaemon} and {@code MembershipState}: one data center, no version
 * checks, and full gossip where Pekko saves bytes by comparing digests first. Who gossips with whom and when is up to the caller.
 */
public final class Daemon {
    /** How many of its own ticks a run that is down waits for others to hear of it. */
    private static final int DOWN_TICKS = 4;

    private final Cast cast;
    private final int self;
    private final int weaklyUpTicks;
    private Gossip gossip;
    private long exitingConfirmed;
    private int idleTicks;
    private int downTicks;
    private boolean isExiting;
    private boolean isOver;

    /** A run that is no member yet; who joins is weakly up after so many ticks of a leader that can do no more. */
    public Daemon(Cast cast, int self, int weaklyUpTicks) {
        this.cast = cast;
        this.self = self;
        this.weaklyUpTicks = weaklyUpTicks;
        this.gossip = new Gossip(cast.runs);
    }

    public Daemon copy() {
        Daemon copy = new Daemon(cast, self, weaklyUpTicks);
        copy.gossip = gossip;
        copy.exitingConfirmed = exitingConfirmed;
        copy.idleTicks = idleTicks;
        copy.downTicks = downTicks;
        copy.isExiting = isExiting;
        copy.isOver = isOver;
        return copy;
    }

    /** Adds what it remembers beside the gossip. */
    public void digest(Digest digest) {
        digest.add(exitingConfirmed);
        digest.add(Math.min(idleTicks, weaklyUpTicks));
        digest.add(downTicks + (isExiting ? 64 : 0));
    }

    public Gossip gossip() {
        return gossip;
    }

    /** Whether it has seen that it exits, and hands over what it has. */
    public boolean isExiting() {
        return isExiting;
    }

    /** Whether it has stopped, as it was downed or has left. */
    public boolean isOver() {
        return isOver;
    }

    public boolean isMember() {
        return gossip.isMember(self);
    }

    // ---- joining and leaving

    /** Forms a cluster. */
    public void form() {
        admit(self);
        act();
    }

    /** Somebody asks to join; returns whether it is welcome. A new run ends the old one at its address first. */
    public boolean join(int other) {
        if (isOver || !isMember() || isDownOrExits(self)) {
            return false;
        }
        long there = gossip.members() & cast.neighbours(other);
        if (there == 0) {
            admit(other);
        } else if (!Bits.has(there, other)) {
            int old = Long.numberOfTrailingZeros(there);
            if (gossip.phase(old) != Phase.DOWN) {
                update(gossip.observed(
                        self, gossip.unreachableFrom(self) & ~terminated() & ~there, terminated() | there));
                down(old);
            }
            return false;
        }
        return true;
    }

    private void admit(int other) {
        Gossip next = gossip.with(other, Phase.JOINING);
        update(next.isMember(self) ? next : next.with(self, Phase.JOINING));
    }

    public void welcome(Gossip from) {
        if (!isMember()) {
            gossip = from.seenBy(Bits.of(self));
        }
    }

    public void leave(int member) {
        if (gossip.isMember(member)
                && Bits.has(gossip.in(Phase.JOINING, Phase.WEAKLY_UP) | gossip.in(Phase.UP), member)) {
            update(gossip.with(member, Phase.LEAVING));
        }
    }

    /** All that it had is handed over: returns who might be the leader and is to be told so. */
    public long exited() {
        gossip = gossip.seenBy(Bits.of(self));
        isOver = true;
        long others = gossip.members() & ~Bits.of(self);
        long first = leaderOf(others);
        return first | leaderOf(others & ~first);
    }

    public void exitingConfirmed(int member) {
        exitingConfirmed |= Bits.of(member);
    }

    public void down(int member) {
        if (gossip.isMember(member) && gossip.phase(member) != Phase.DOWN) {
            update(gossip.with(member, Phase.DOWN));
        }
    }

    // ---- gossip

    /** Whom it may send gossip to: not those whom it does not reach itself. */
    public long peers() {
        return gossip.members() & ~Bits.of(self) & ~gossip.unreachableFrom(self);
    }

    /** Takes what {@code from} knows; returns whether that one is to be told what it does not know yet. */
    public boolean receive(int from, Gossip remote) {
        if (isOver || !Bits.has(peers(), from) || !remote.isMember(self)) {
            return false;
        }
        Gossip.Order order = remote.compare(gossip);
        Gossip winner = switch (order) {
            case SAME -> gossip.seenBy(remote.seen());
            case BEFORE -> gossip;
            case AFTER -> remote;
            case CONCURRENT -> remote.merge(gossip);
        };
        boolean isNewsToOther = !isExiting && !Bits.has(remote.seen(), self);
        gossip = isExiting ? winner : winner.seenBy(Bits.of(self));
        isExiting |= Bits.has(gossip.in(Phase.EXITING), self);
        return order == Gossip.Order.BEFORE || order == Gossip.Order.CONCURRENT || isNewsToOther;
    }

    private void update(Gossip changed) {
        gossip = changed.changedBy(self, isExiting ? 0 : Bits.of(self));
    }

    private long terminated() {
        long terminated = 0;
        for (int run = 0; run < cast.runs; run++) {
            terminated |= gossip.isTerminated(self, run) ? Bits.of(run) : 0;
        }
        return terminated;
    }

    /** What the failure detector says now. Who is known to have ended is not reached again. */
    public void reap(long unavailable) {
        long terminated = terminated();
        long next = unavailable & gossip.members() & ~Bits.of(self) & ~terminated;
        if (isMember() && (next | terminated) != gossip.unreachableFrom(self)) {
            update(gossip.observed(self, next, terminated));
        }
    }

    // ---- the leader

    /** What each run does from time to time: the leader moves members on if everybody has seen the same. */
    public void act() {
        if (Bits.has(leaderOf(gossip.members()), self)) {
            if (isConverged()) {
                idleTicks = 0;
                moveOn();
            } else if (++idleTicks >= weaklyUpTicks) {
                long joining = gossip.in(Phase.JOINING) & ~gossip.unreachableFromAny(~gossip.in(Phase.DOWN));
                Gossip next = gossip;
                for (long rest = joining; rest != 0; rest &= rest - 1) {
                    next = next.with(Long.numberOfTrailingZeros(rest), Phase.WEAKLY_UP);
                }
                if (joining != 0) {
                    update(next);
                }
            }
        }
        exitingConfirmed &= gossip.members();
        stopIfDown();
    }

    private void stopIfDown() {
        long down = gossip.in(Phase.DOWN);
        if (Bits.has(down, self)) {
            long waiting = down & ~gossip.unreachableFromAny(-1) & ~gossip.seen();
            isOver |= downTicks >= DOWN_TICKS || waiting == 0;
            downTicks++;
        }
    }

    private long leaderOf(long members) {
        long candidates = members & ~gossip.in(Phase.DOWN) & ~(gossip.unreachableFromAny(-1) & ~Bits.of(self));
        long[] ranks = {
            gossip.in(Phase.UP, Phase.LEAVING),
            gossip.in(Phase.WEAKLY_UP),
            gossip.in(Phase.JOINING),
            gossip.in(Phase.EXITING)
        };
        for (long rank : ranks) {
            if ((candidates & rank) != 0) {
                return first(candidates & rank);
            }
        }
        return 0;
    }

    /** Whoever of them has the lowest address. */
    private long first(long runs) {
        int first = Long.numberOfTrailingZeros(runs);
        for (long rest = runs; rest != 0; rest &= rest - 1) {
            int run = Long.numberOfTrailingZeros(rest);
            first = cast.addressOf(run) < cast.addressOf(first) ? run : first;
        }
        return Bits.of(first);
    }

    /** Whether all who count have seen this, and nobody is missing who is not on the way out. */
    boolean isConverged() {
        long settled = gossip.in(Phase.UP, Phase.LEAVING);
        long needed = settled != 0 ? settled : gossip.in(Phase.JOINING, Phase.WEAKLY_UP);
        long missing = gossip.unreachableFromAny(~gossip.in(Phase.DOWN)) & ~Bits.of(self);
        return (needed & ~gossip.seen() & ~exitingConfirmed) == 0
                && (missing & ~exitingConfirmed & ~gossip.in(Phase.DOWN, Phase.EXITING)) == 0;
    }

    private void moveOn() {
        Gossip next = gossip;
        int age = youngest();
        for (long rest = gossip.in(Phase.JOINING, Phase.WEAKLY_UP); rest != 0; rest &= rest - 1) {
            next = next.withUp(Long.numberOfTrailingZeros(rest), ++age);
        }
        for (long rest = gossip.in(Phase.LEAVING); rest != 0; rest &= rest - 1) {
            next = next.with(Long.numberOfTrailingZeros(rest), Phase.EXITING);
        }
        long removed = (gossip.unreachableFromAny(-1) & gossip.in(Phase.DOWN, Phase.EXITING))
                | (exitingConfirmed & gossip.in(Phase.EXITING));
        for (long rest = removed; rest != 0; rest &= rest - 1) {
            next = next.without(Long.numberOfTrailingZeros(rest));
        }
        if (next != gossip) {
            isExiting |= Bits.has(next.in(Phase.EXITING), self);
            update(next);
        }
    }

    private int youngest() {
        int youngest = 0;
        for (long rest = gossip.members(); rest != 0; rest &= rest - 1) {
            int age = gossip.age(Long.numberOfTrailingZeros(rest));
            youngest = age == Voter.NOT_YET ? youngest : Math.max(youngest, age);
        }
        return youngest;
    }

    private boolean isDownOrExits(int run) {
        return Bits.has(gossip.in(Phase.DOWN, Phase.EXITING), run);
    }
}
