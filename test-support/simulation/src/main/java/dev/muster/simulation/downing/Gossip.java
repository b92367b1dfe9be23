package dev.muster.simulation.downing;

import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Voter;
import dev.muster.simulation.Digest;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * What Pekko's members tell each other, as in its {@code Gossip}, {@code Reachability} and {@code VectorClock}: who is a member and
 * in which phase, who does not reach whom, who has seen this, and which changes are in it. Runs go by their numbers in {@link
 * Cast}. Never changes once it is made; a change is a new one.
 */
@SuppressWarnings("EnumOrdinal") // an index that lasts no longer than the run
public final class Gossip {
    private static final Phase[] PHASES = Phase.values();
    private static final int DOWN = Phase.DOWN.ordinal();
    private static final int EXITING = Phase.EXITING.ordinal();

    /** How two versions relate. */
    enum Order {
        SAME,
        BEFORE,
        AFTER,
        CONCURRENT
    }

    private final long[] byPhase;
    private final int[] ages;
    private final long[] unreachable;
    private final long[] terminated;
    private final int[] rows;
    private final int[] clock;
    private long tombstones;
    private long seen;

    /** Nobody is a member yet. */
    Gossip(int runs) {
        byPhase = new long[PHASES.length];
        ages = new int[runs];
        Arrays.fill(ages, Voter.NOT_YET);
        unreachable = new long[runs];
        terminated = new long[runs];
        rows = new int[runs];
        clock = new int[runs];
    }

    private Gossip(Gossip from) {
        byPhase = from.byPhase.clone();
        ages = from.ages.clone();
        unreachable = from.unreachable.clone();
        terminated = from.terminated.clone();
        rows = from.rows.clone();
        clock = from.clock.clone();
        tombstones = from.tombstones;
        seen = from.seen;
    }

    // ---- who is in it

    public long in(Phase phase) {
        return byPhase[phase.ordinal()];
    }

    public long in(Phase one, Phase other) {
        return in(one) | in(other);
    }

    public long members() {
        long members = 0;
        for (long some : byPhase) {
            members |= some;
        }
        return members;
    }

    public boolean isMember(int run) {
        return Bits.has(members(), run);
    }

    /** Whether it was a member and never will be again. */
    boolean isRemoved(int run) {
        return Bits.has(tombstones, run);
    }

    Phase phase(int run) {
        for (Phase phase : PHASES) {
            if (Bits.has(in(phase), run)) {
                return phase;
            }
        }
        throw new IllegalArgumentException("run must be a member, was " + run);
    }

    int age(int run) {
        return ages[run];
    }

    public long seen() {
        return seen;
    }

    /** Whom {@code observer} does not reach, or knows to have ended. */
    long unreachableFrom(int observer) {
        return unreachable[observer] | terminated[observer];
    }

    boolean isTerminated(int observer, int subject) {
        return Bits.has(terminated[observer], subject);
    }

    /** Who is not reached by somebody of {@code observers}. */
    public long unreachableFromAny(long observers) {
        long all = 0;
        for (long rest = observers & members(); rest != 0; rest &= rest - 1) {
            all |= unreachableFrom(Long.numberOfTrailingZeros(rest));
        }
        return all;
    }

    // ---- changes

    /** The same with {@code run} in another phase, a member or not. */
    Gossip with(int run, Phase phase) {
        Gossip next = new Gossip(this);
        next.put(run, phase);
        if (phase == Phase.DOWN) {
            next.seen &= ~Bits.of(run);
        }
        return next;
    }

    /** The same with {@code run} up, the youngest or not. */
    Gossip withUp(int run, int age) {
        Gossip next = with(run, Phase.UP);
        next.ages[run] = age;
        return next;
    }

    private void put(int run, Phase phase) {
        for (int each = 0; each < byPhase.length; each++) {
            byPhase[each] &= ~Bits.of(run);
        }
        byPhase[phase.ordinal()] |= Bits.of(run);
    }

    /** The same without {@code run}, which never comes back. */
    Gossip without(int run) {
        Gossip next = new Gossip(this);
        long others = ~Bits.of(run);
        for (int each = 0; each < byPhase.length; each++) {
            next.byPhase[each] &= others;
        }
        next.seen &= others;
        next.tombstones |= ~others;
        next.clock[run] = 0;
        next.forget(others);
        return next;
    }

    /** Keeps what is said by and about these only. */
    private void forget(long allowed) {
        for (int run = 0; run < rows.length; run++) {
            boolean isAllowed = Bits.has(allowed, run);
            unreachable[run] &= isAllowed ? allowed : 0;
            terminated[run] &= isAllowed ? allowed : 0;
            rows[run] = isAllowed ? rows[run] : 0;
            ages[run] = isAllowed ? ages[run] : Voter.NOT_YET;
        }
    }

    /** The same with what {@code observer} finds now. */
    Gossip observed(int observer, long unreachableNow, long terminatedNow) {
        Gossip next = new Gossip(this);
        next.unreachable[observer] = unreachableNow;
        next.terminated[observer] = terminatedNow;
        next.rows[observer]++;
        return next;
    }

    /** A new version by {@code author}, which only those of {@code seers} have seen. */
    Gossip changedBy(int author, long seers) {
        Gossip next = new Gossip(this);
        next.clock[author]++;
        next.seen = seers;
        return next;
    }

    Gossip seenBy(long others) {
        if ((seen | others) == seen) {
            return this;
        }
        Gossip next = new Gossip(this);
        next.seen |= others;
        return next;
    }

    // ---- versions

    /** How this version relates to {@code other}. */
    Order compare(Gossip other) {
        boolean hasMore = false;
        boolean hasLess = false;
        for (int run = 0; run < clock.length; run++) {
            hasMore |= clock[run] > other.clock[run];
            hasLess |= clock[run] < other.clock[run];
        }
        if (hasMore) {
            return hasLess ? Order.CONCURRENT : Order.AFTER;
        }
        return hasLess ? Order.BEFORE : Order.SAME;
    }

    /** Two versions of which neither has all of the other: whoever is removed in one that had to be, is. */
    Gossip merge(Gossip other) {
        Gossip merged = new Gossip(this);
        merged.tombstones |= other.tombstones;
        merged.seen = 0;
        merged.mergeMembers(this, other);
        long members = merged.members();
        for (int run = 0; run < rows.length; run++) {
            if (other.rows[run] >= rows[run]) {
                merged.unreachable[run] = other.unreachable[run];
                merged.terminated[run] = other.terminated[run];
                merged.rows[run] = other.rows[run];
            }
            boolean isGone = Bits.has(merged.tombstones, run) || isPruned(other, run) || other.isPruned(this, run);
            merged.clock[run] = isGone ? 0 : Math.max(clock[run], other.clock[run]);
        }
        merged.forget(members);
        return merged;
    }

    /** Whether {@code run} was removed there, as it is down or exits here and is no member there. */
    private boolean isPruned(Gossip there, int run) {
        return Bits.has(byPhase[DOWN] | byPhase[EXITING], run) && !there.isMember(run);
    }

    /** Of two phases the one further on; who is in one only stays, unless it was to be removed. */
    private void mergeMembers(Gossip one, Gossip other) {
        long both = one.members() & other.members();
        long left = ((one.members() | other.members()) & ~tombstones) | both;
        for (int each = byPhase.length - 1; each >= 0; each--) {
            long here = (one.byPhase[each] | other.byPhase[each]) & left;
            left &= ~here;
            boolean isFinal = each == DOWN || each == EXITING;
            byPhase[each] = isFinal ? here & both : here;
            for (long rest = here; rest != 0; rest &= rest - 1) {
                int run = Long.numberOfTrailingZeros(rest);
                int ageHere = Bits.has(one.byPhase[each], run) ? one.ages[run] : Voter.NOT_YET;
                int ageThere = Bits.has(other.byPhase[each], run) ? other.ages[run] : Voter.NOT_YET;
                ages[run] = Math.min(ageHere, ageThere);
            }
        }
    }

    /** Whether both say the same of the members, whoever has seen it. */
    public boolean looksLike(Gossip other) {
        return Arrays.equals(byPhase, other.byPhase)
                && Arrays.equals(ages, other.ages)
                && Arrays.equals(unreachable, other.unreachable)
                && Arrays.equals(terminated, other.terminated)
                && seen == other.seen;
    }

    /** Digests these as far as they differ from each other: of versions and ages only the order counts. */
    public static void digest(List<Gossip> gossips, Digest digest) {
        for (Gossip gossip : gossips) {
            for (long some : gossip.byPhase) {
                digest.add(some);
            }
            digest.add(gossip.seen);
            digest.add(gossip.tombstones);
            for (int run = 0; run < gossip.clock.length; run++) {
                int index = run;
                digest.add(gossip.unreachable[run]);
                digest.add(gossip.terminated[run]);
                digest.add(rank(gossips, gossip, each -> each.clock[index]));
                digest.add(rank(gossips, gossip, each -> each.rows[index]));
                for (int other = 0; other < run; other++) {
                    digest.add(Integer.compare(gossip.ages[run], gossip.ages[other]));
                }
            }
        }
    }

    private static long rank(List<Gossip> gossips, Gossip gossip, ToIntFunction<Gossip> number) {
        int own = number.applyAsInt(gossip);
        long lower = 0;
        for (int index = 0; index < gossips.size(); index++) {
            lower |= number.applyAsInt(gossips.get(index)) < own ? Bits.of(index) : 0;
        }
        return own == 0 ? -1 : lower;
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        Bits.forEach(members(), run -> {
            text.append(run).append(' ').append(phase(run));
            if (unreachableFrom(run) != 0) {
                text.append(" without ").append(Long.toBinaryString(unreachableFrom(run)));
            }
            text.append(Bits.has(seen, run) ? ", " : "?, ");
        });
        return text + Arrays.toString(clock);
    }
}
