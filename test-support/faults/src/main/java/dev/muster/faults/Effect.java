package dev.muster.faults;

import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/** What a fault does while it lasts. Each prints as its text in a {@link FaultPlan}. */
public sealed interface Effect {
    /** The kind of fault. */
    FaultKind kind();

    /** The nodes it names, each once, in order; empty if it is about all or about none in particular. */
    default List<String> names() {
        return EffectNodeNames.namesIn(this);
    }

    private static List<String> without(List<String> names, String name) {
        return names.stream().filter(other -> !other.equals(name)).toList();
    }

    /** A cut that leaves every node in reach of every other is a mistake, and a test under it shows nothing. */
    private static void requireNonEmptyCut(String kindName, SortedSet<Direction> directions) {
        if (directions.isEmpty()) {
            throw new IllegalArgumentException("a " + kindName + " must cut at least one link");
        }
    }

    /** Something that befalls one node. */
    sealed interface OnNode extends Effect {
        /** The node's name. */
        String name();
    }

    /** Directions in which nothing arrives. */
    sealed interface Cutting extends Effect {
        /** Which; {@code random} decides where the effect leaves it open. */
        SortedSet<Direction> directions(RandomGenerator random);
    }

    /** Another behavior of links. */
    sealed interface OnLinks extends Effect {
        /** Which links. */
        Links links();

        /** What happens on them, given what would without this effect. */
        LinkFaults on(LinkFaults before);
    }

    /** Ends the node; it starts again when the fault ends. */
    record Crash(String name) implements OnNode {
        @Override
        public FaultKind kind() {
            return FaultKind.CRASH;
        }

        @Override
        public String toString() {
            return "crash " + name;
        }
    }

    /** Ends the node and starts it again at once. */
    record Restart(String name) implements OnNode {
        @Override
        public FaultKind kind() {
            return FaultKind.RESTART;
        }

        @Override
        public String toString() {
            return "restart " + name;
        }
    }

    /** Pauses the node. */
    record Pause(String name, PauseMode mode) implements OnNode {
        @Override
        public FaultKind kind() {
            return mode == PauseMode.STOP ? FaultKind.PAUSE : FaultKind.BLOCK;
        }

        @Override
        public String toString() {
            return kind().word() + " " + name;
        }
    }

    /** Lets the node run in slices. */
    record Slow(String name, Slowness slowness) implements OnNode {
        @Override
        public FaultKind kind() {
            return FaultKind.SLOW;
        }

        @Override
        public String toString() {
            return "slow " + name + " " + FaultLineFormat.format(slowness);
        }
    }

    /** Lets the node's wall clock be ahead by so much, or behind if it is negative. What measures durations goes on. */
    record Clock(String name, long offsetNanos) implements OnNode {
        /** Checks that the offset has an opposite. */
        public Clock {
            if (offsetNanos == Long.MIN_VALUE) {
                throw new IllegalArgumentException("the offset must be within 292 years, was " + offsetNanos + " ns");
            }
        }

        @Override
        public FaultKind kind() {
            return FaultKind.CLOCK;
        }

        @Override
        public String toString() {
            return "clock " + name + " " + FaultLineFormat.formatOffset(offsetNanos);
        }
    }

    /** Cuts these directions. */
    record OneWay(Links links) implements Cutting {
        /** Checks that the links are named. */
        public OneWay {
            if (links.isAll()) {
                throw new IllegalArgumentException("a cut must name its links, was all");
            }
        }

        @Override
        public FaultKind kind() {
            return FaultKind.CUT;
        }

        @Override
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.between(links.from(), links.to());
        }

        @Override
        public String toString() {
            return "cut " + links;
        }
    }

    /** Cuts two sides from each other. */
    record Partition(List<String> left, List<String> right) implements Cutting {
        /** Copies the sides and checks that they differ. */
        public Partition {
            left = List.copyOf(left);
            right = List.copyOf(right);
            requireNonEmptyCut("partition", Directions.bothWays(left, right));
        }

        @Override
        public FaultKind kind() {
            return FaultKind.PARTITION;
        }

        @Override
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.bothWays(left, right);
        }

        @Override
        public String toString() {
            return "partition " + FaultLineFormat.formatSides(left, right);
        }
    }

    /** Cuts two sides from each other, but for one that reaches both. */
    record Bridge(List<String> left, String via, List<String> right) implements Cutting {
        /** Copies the sides and checks that they differ without {@code via}. */
        public Bridge {
            left = List.copyOf(left);
            right = List.copyOf(right);
            requireNonEmptyCut("bridge", Directions.bothWays(without(left, via), without(right, via)));
        }

        @Override
        public FaultKind kind() {
            return FaultKind.BRIDGE;
        }

        @Override
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.bothWays(without(left, via), without(right, via));
        }

        @Override
        public String toString() {
            return "bridge " + FaultLineFormat.formatSides(left, List.of(via), right);
        }
    }

    /** Lets each reach only the one before and the one after it. */
    record Ring(List<String> names) implements Cutting {
        /** Copies the names and checks that there are at least four: in a smaller ring each is everybody's neighbor. */
        public Ring {
            names = List.copyOf(names);
            requireNonEmptyCut("ring", Directions.betweenNonNeighbors(names));
        }

        @Override
        public FaultKind kind() {
            return FaultKind.RING;
        }

        @Override
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.betweenNonNeighbors(names);
        }

        @Override
        public String toString() {
            return "ring " + FaultLineFormat.formatSides(names);
        }
    }

    /** Cuts a share of the directions between two sides. */
    record Partial(List<String> left, List<String> right, double share) implements Cutting {
        /** Copies the sides and checks that they differ, and the share. */
        public Partial {
            left = List.copyOf(left);
            right = List.copyOf(right);
            requireNonEmptyCut("partial partition", Directions.bothWays(left, right));
            if (!(share >= 0 && share <= 1)) {
                throw new IllegalArgumentException("share must be between 0 and 1, was " + share);
            }
        }

        @Override
        public FaultKind kind() {
            return FaultKind.PARTIAL;
        }

        @Override
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.randomSubset(random, share, left, right);
        }

        @Override
        public String toString() {
            return "partial " + FaultLineFormat.formatSides(left, right) + " share=" + share;
        }
    }

    /** Loses messages, doubles them, brings earlier ones along or changes bits of them. */
    record Unreliable(FaultKind kind, double probability, Links links) implements OnLinks {
        /** Checks the kind and the probability. */
        public Unreliable {
            applyProbability(kind, probability, LinkFaults.NONE);
        }

        @Override
        public LinkFaults on(LinkFaults before) {
            return applyProbability(kind, probability, before);
        }

        private static LinkFaults applyProbability(FaultKind kind, double probability, LinkFaults before) {
            return switch (kind) {
                case LOSS -> before.withLoss(probability);
                case DUPLICATION -> before.withDuplication(probability);
                case REPLAY -> before.withReplay(probability);
                case CORRUPTION -> before.withCorruption(probability);
                default ->
                    throw new IllegalArgumentException(
                            "the fault kind [" + kind.word() + "] does not take a probability");
            };
        }

        @Override
        public String toString() {
            return kind.word() + " " + probability + " " + links;
        }
    }

    /** Gives messages another delay. */
    record Delayed(Delay delay, Links links) implements OnLinks {
        @Override
        public FaultKind kind() {
            return FaultKind.DELAY;
        }

        @Override
        public LinkFaults on(LinkFaults before) {
            return before.withDelay(delay);
        }

        @Override
        public String toString() {
            return "delay " + FaultLineFormat.format(delay) + " " + links;
        }
    }

    /** Gives links a bandwidth. */
    record Narrow(Bandwidth bandwidth, Links links) implements OnLinks {
        @Override
        public FaultKind kind() {
            return FaultKind.BANDWIDTH;
        }

        @Override
        public LinkFaults on(LinkFaults before) {
            return before.withBandwidth(bandwidth);
        }

        @Override
        public String toString() {
            return "bandwidth " + bandwidth.bytesPerSecond() + " queue=" + bandwidth.queueBytes() + " " + links;
        }
    }

    /** Holds some messages back. */
    record Reordered(Reordering reordering, Links links) implements OnLinks {
        @Override
        public FaultKind kind() {
            return FaultKind.REORDERING;
        }

        @Override
        public LinkFaults on(LinkFaults before) {
            return before.withReordering(reordering);
        }

        @Override
        public String toString() {
            return "reordering " + FaultLineFormat.format(reordering) + " " + links;
        }
    }

    /** Breaks the connections between each of the first and each of the second, or all there are. */
    record Reset(Links links) implements Effect {
        @Override
        public FaultKind kind() {
            return FaultKind.RESET;
        }

        /** Whose connections break among nodes of these names: each pair once, the lesser name first. */
        public SortedSet<Direction> pairs(Collection<String> names) {
            SortedSet<Direction> pairs = new TreeSet<>();
            for (Direction direction : Directions.resolve(links, names)) {
                pairs.add(direction.compareTo(direction.reversed()) < 0 ? direction : direction.reversed());
            }
            return pairs;
        }

        @Override
        public String toString() {
            return "reset " + links;
        }
    }

    /** Leaves no room on the disk to which these nodes write, or, without names, all nodes. */
    record DiskFull(List<String> names) implements Effect {
        /** Every node's disk. */
        public static final DiskFull ALL = new DiskFull(List.of());

        /** Copies the names. */
        public DiskFull {
            names = List.copyOf(names);
        }

        @Override
        public FaultKind kind() {
            return FaultKind.DISK_FULL;
        }

        /** Whether it is about the node {@code name}. */
        public boolean covers(String name) {
            return names.isEmpty() || names.contains(name);
        }

        @Override
        public String toString() {
            return "disk-full " + (names.isEmpty() ? "all" : String.join(",", names));
        }
    }

    /** Lets timers set from now on fire late. */
    record Jitter(long mostNanos) implements Effect {
        /** Checks that it is not negative. */
        public Jitter {
            if (mostNanos < 0) {
                throw new IllegalArgumentException("jitter must be at least 0, was " + mostNanos);
            }
        }

        @Override
        public FaultKind kind() {
            return FaultKind.JITTER;
        }

        @Override
        public String toString() {
            return "jitter " + FaultLineFormat.formatTime(mostNanos);
        }
    }
}
