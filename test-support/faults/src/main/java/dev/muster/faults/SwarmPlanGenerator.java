package dev.muster.faults;

import dev.muster.faults.link.Chance;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** Generates random fault plans for swarm testing; see {@link FaultPlan#random(long, List, long, Set)}. */
final class SwarmPlanGenerator {
    private static final int MAX_FAULTS_PER_KIND = 4;
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;

    private final SplittableRandom random;
    private final List<String> names;
    private final long durationNanos;

    SwarmPlanGenerator(long seed, List<String> names, long durationNanos) {
        if (names.size() < 2 || durationNanos < 1) {
            throw new IllegalArgumentException("a random plan needs at least two names and a positive duration, were "
                    + names + " and " + durationNanos);
        }
        this.random = new SplittableRandom(Chance.mixed(seed));
        this.names = List.copyOf(names);
        this.durationNanos = durationNanos;
    }

    /** Each kind of fault has its own random stream, so excluding one kind does not change the faults of the others. */
    FaultPlan generate(Set<FaultKind> kinds) {
        List<Fault> faults = new ArrayList<>();
        double density = nextDouble();
        for (FaultKind kind : FaultKind.values()) {
            SwarmPlanGenerator kindGenerator = new SwarmPlanGenerator(random.nextLong(), names, durationNanos);
            if (kinds.contains(kind)
                    && names.size() >= minNodesFor(kind)
                    && kindGenerator.nextDouble() < 0.15 + 0.5 * density) {
                int count = 1 + kindGenerator.nextBelow(MAX_FAULTS_PER_KIND);
                for (int index = 0; index < count; index++) {
                    faults.add(kindGenerator.randomFault(kind));
                }
            }
        }
        faults.sort((one, other) -> Long.compare(one.atNanos(), other.atNanos()));
        return new FaultPlan(faults);
    }

    /** With fewer nodes than this, a fault of the kind would cut no link. */
    private static int minNodesFor(FaultKind kind) {
        return kind == FaultKind.RING ? 4 : kind == FaultKind.BRIDGE ? 3 : 2;
    }

    private Fault randomFault(FaultKind kind) {
        Effect effect = randomEffect(kind);
        if (kind.isInstant()) {
            return new Fault(roundForDisplay(nextBelow(durationNanos)), effect, 0);
        }
        long lengthNanos = roundForDisplay((long) nextLogUniform(durationNanos / 256.0, durationNanos / 3.0));
        return new Fault(roundForDisplay(nextBelow(Math.max(1, durationNanos - lengthNanos))), effect, lengthNanos);
    }

    private Effect randomEffect(FaultKind kind) {
        return switch (kind) {
            case CRASH -> new Effect.Crash(randomNodeName());
            case RESTART -> new Effect.Restart(randomNodeName());
            case PAUSE -> new Effect.Pause(randomNodeName(), PauseMode.STOP);
            case BLOCK -> new Effect.Pause(randomNodeName(), PauseMode.BLOCK);
            case SLOW -> new Effect.Slow(randomNodeName(), randomSlowness());
            case CUT -> new Effect.OneWay(randomNamedLinks());
            case PARTITION -> {
                List<List<String>> sides = splitRandomly(shuffledNames());
                yield new Effect.Partition(sides.get(0), sides.get(1));
            }
            case BRIDGE -> {
                List<String> others = shuffledNames();
                String via = others.remove(0);
                List<List<String>> sides = splitRandomly(others);
                yield new Effect.Bridge(sides.get(0), via, sides.get(1));
            }
            case RING -> new Effect.Ring(shuffledNames());
            case PARTIAL -> {
                List<List<String>> sides = splitRandomly(shuffledNames());
                yield new Effect.Partial(sides.get(0), sides.get(1), nextProbability(0.05, 0.9));
            }
            case LOSS -> new Effect.Unreliable(kind, nextProbability(0.01, 0.5), randomLinks());
            case DUPLICATION, REPLAY, CORRUPTION ->
                new Effect.Unreliable(kind, nextProbability(0.01, 0.3), randomLinks());
            case DELAY -> new Effect.Delayed(randomDelay(), randomLinks());
            case BANDWIDTH ->
                new Effect.Narrow(
                        new Bandwidth((long) nextLogUniform(2_000, 200_000), (long) nextLogUniform(4_000, 64_000)),
                        randomLinks());
            case JITTER -> new Effect.Jitter(roundForDisplay((long) nextLogUniform(MILLI, 500.0 * MILLI)));
            case REORDERING -> new Effect.Reordered(randomReordering(), randomLinks());
            case RESET -> new Effect.Reset(randomLinks());
            case CLOCK -> new Effect.Clock(randomNodeName(), randomClockOffsetNanos());
            case DISK_FULL -> nextDouble() < 0.5 ? Effect.DiskFull.ALL : new Effect.DiskFull(List.of(randomNodeName()));
            case DEAD_CONNECTION -> randomDeadConnection();
            case PROXY_RESTART -> new Effect.ProxyRestart(randomNodeName());
        };
    }

    /** Picks one direction, because the fault is hardest to notice while all other connections work. */
    private Effect randomDeadConnection() {
        List<ConnectionType> types = List.of(ConnectionType.MESSAGE, ConnectionType.CONTROL, ConnectionType.ALL);
        List<String> ends = shuffledNames();
        return new Effect.DeadConnection(types.get(nextBelow(types.size())), Links.of(ends.get(0), ends.get(1)));
    }

    private Reordering randomReordering() {
        double probability = nextProbability(0.01, 0.5);
        return new Reordering(probability, roundForDisplay((long) nextLogUniform(MILLI, 500.0 * MILLI)));
    }

    /** Returns an offset between one second and one day, in either direction. */
    private long randomClockOffsetNanos() {
        long nanos = SECOND * Math.round(nextLogUniform(1, 86_400));
        return nextDouble() < 0.5 ? nanos : -nanos;
    }

    private Slowness randomSlowness() {
        long slice = roundForDisplay((long) nextLogUniform(5.0 * MILLI, 100.0 * MILLI));
        long max = roundForDisplay((long) nextLogUniform(100.0 * MILLI, 2.0 * SECOND));
        long cost = roundForDisplay((long) nextLogUniform(MILLI / 10.0, MILLI * 2.0));
        DrainOrder order = List.of(DrainOrder.values()).get(nextBelow(3));
        return new Slowness(slice, roundForDisplay(max / 10), max, cost, 16 << nextBelow(7), order);
    }

    private Delay randomDelay() {
        long max = roundForDisplay((long) nextLogUniform(2.0 * MILLI, 2.0 * SECOND));
        long tail = nextDouble() < 0.5 ? 0 : roundForDisplay(max / 2);
        return Delay.between(MILLI, max).withTail(tail);
    }

    /** Returns all links half of the time, and named links otherwise. */
    private Links randomLinks() {
        return nextDouble() < 0.5 ? Links.ALL : randomNamedLinks();
    }

    /** Returns one direction, all directions from one node, or all directions to one node. */
    private Links randomNamedLinks() {
        List<String> others = shuffledNames();
        List<String> single = List.of(others.remove(0));
        return switch (nextBelow(3)) {
            case 0 -> new Links(single, List.of(others.get(0)));
            case 1 -> new Links(single, others);
            default -> new Links(others, single);
        };
    }

    /** Splits the nodes into two non-empty sides at a random position. */
    private List<List<String>> splitRandomly(List<String> all) {
        int index = 1 + nextBelow(all.size() - 1);
        return List.of(all.subList(0, index), all.subList(index, all.size()));
    }

    private List<String> shuffledNames() {
        List<String> shuffled = new ArrayList<>(names);
        for (int index = shuffled.size() - 1; index > 0; index--) {
            int other = nextBelow(index + 1);
            String swapped = shuffled.set(index, shuffled.get(other));
            shuffled.set(other, swapped);
        }
        return shuffled;
    }

    private String randomNodeName() {
        return names.get(nextBelow(names.size()));
    }

    /** Samples a log-uniform value, so that every order of magnitude is equally likely. */
    private double nextLogUniform(double min, double max) {
        return min * StrictMath.pow(max / min, nextDouble());
    }

    private double nextProbability(double min, double max) {
        return Math.round(nextLogUniform(min, max) * 100) / 100.0;
    }

    /** Rounds down to a tenth of a millisecond to keep printed plans readable. */
    private static long roundForDisplay(long nanos) {
        return nanos - nanos % (MILLI / 10);
    }

    private double nextDouble() {
        return Chance.unit(random.nextLong());
    }

    private int nextBelow(int bound) {
        return (int) nextBelow((long) bound);
    }

    private long nextBelow(long bound) {
        return Chance.below(random.nextLong(), bound);
    }
}
