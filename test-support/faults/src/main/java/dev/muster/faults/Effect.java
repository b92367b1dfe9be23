package dev.muster.faults;

import dev.muster.faults.link.Direction;
import dev.muster.faults.link.Directions;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.marker.Internal;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * What a {@link Fault} does while it is active. The {@code toString} of each effect returns its syntax in a
 * {@link FaultPlan}.
 */
public sealed interface Effect {
    /** Returns the kind of fault. */
    FaultKind kind();

    /**
     * Returns the distinct node names that the effect mentions, in order. The list is empty if the effect applies to
     * all nodes or to no particular node.
     */
    default List<String> names() {
        return EffectNodeNames.namesIn(this);
    }

    private static List<String> without(List<String> names, String name) {
        return names.stream().filter(other -> !other.equals(name)).toList();
    }

    /** Rejects a cut that disconnects nothing, because a test would pass under it without proving anything. */
    private static void requireNonEmptyCut(String kindName, SortedSet<Direction> directions) {
        if (directions.isEmpty()) {
            throw new IllegalArgumentException("a " + kindName + " must cut at least one link");
        }
    }

    /** An effect on a single node. */
    sealed interface OnNode extends Effect {
        /** Returns the name of the affected node. */
        String name();
    }

    /** An effect that blocks all traffic in some directions. */
    sealed interface Cutting extends Effect {
        /**
         * Returns the directions to cut.
         *
         * @param random chooses the directions of a {@link Partial} partition; other effects ignore it
         */
        @Internal
        SortedSet<Direction> directions(RandomGenerator random);
    }

    /** An effect that degrades links without cutting them, such as loss or delay. */
    sealed interface OnLinks extends Effect {
        /** Returns the affected links. */
        Links links();

        /**
         * Applies this effect to a link.
         *
         * @param before the behavior of the link without this effect
         * @return the behavior of the link with this effect
         */
        @Internal
        LinkFaults on(LinkFaults before);
    }

    /** Kills the node without a graceful shutdown. The node starts again when the fault ends. */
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

    /** Kills the node and starts it again immediately. */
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

    /** Pauses the node. The {@link PauseMode} determines whether its timers keep firing. */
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

    /** Starves the node of CPU, so that it runs only in the time slices that {@link Slowness} describes. */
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

    /**
     * Moves the node's wall clock ahead by {@code offsetNanos}, or back if the offset is negative. The monotonic clock
     * is not affected.
     */
    record Clock(String name, long offsetNanos) implements OnNode {
        /**
         * Validates the offset.
         *
         * @throws IllegalArgumentException if it is {@link Long#MIN_VALUE}, which cannot be negated
         */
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

    /** Cuts the given directions and leaves the opposite directions open. */
    record OneWay(Links links) implements Cutting {
        /**
         * Validates the links.
         *
         * @throws IllegalArgumentException if they are {@link Links#ALL}
         */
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
        @Internal
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.between(links.from(), links.to());
        }

        @Override
        public String toString() {
            return "cut " + links;
        }
    }

    /** Cuts both directions between every node on the left and every node on the right. */
    record Partition(List<String> left, List<String> right) implements Cutting {
        /**
         * Copies and validates the sides.
         *
         * @throws IllegalArgumentException if the partition would cut no link
         */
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
        @Internal
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.bothWays(left, right);
        }

        @Override
        public String toString() {
            return "partition " + FaultLineFormat.formatSides(left, right);
        }
    }

    /**
     * Puts a rejecting firewall between every node on the left and every node on the right. It takes precedence
     * over a silent cut of the same link.
     */
    record Reject(List<String> left, List<String> right) implements Cutting {
        /**
         * Copies and validates the sides.
         *
         * @throws IllegalArgumentException if the firewall would cut no link
         */
        public Reject {
            left = List.copyOf(left);
            right = List.copyOf(right);
            requireNonEmptyCut("rejecting firewall", Directions.bothWays(left, right));
        }

        @Override
        public FaultKind kind() {
            return FaultKind.PARTITION;
        }

        @Override
        @Internal
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.bothWays(left, right);
        }

        @Override
        public String toString() {
            return "reject " + FaultLineFormat.formatSides(left, right);
        }
    }

    /** Partitions two sides from each other, except for the node {@code via}, which stays connected to both. */
    record Bridge(List<String> left, String via, List<String> right) implements Cutting {
        /**
         * Copies and validates the sides.
         *
         * @throws IllegalArgumentException if no link would be cut once {@code via} is excluded
         */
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
        @Internal
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.bothWays(without(left, via), without(right, via));
        }

        @Override
        public String toString() {
            return "bridge " + FaultLineFormat.formatSides(left, List.of(via), right);
        }
    }

    /** Arranges the nodes in a ring in which each can reach only its two neighbors. */
    record Ring(List<String> names) implements Cutting {
        /**
         * Copies and validates the names.
         *
         * @throws IllegalArgumentException if there are fewer than four nodes, because all nodes of a smaller ring are
         *     neighbors
         */
        public Ring {
            names = List.copyOf(names);
            requireNonEmptyCut("ring", Directions.betweenNonNeighbors(names));
        }

        @Override
        public FaultKind kind() {
            return FaultKind.RING;
        }

        @Override
        @Internal
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.betweenNonNeighbors(names);
        }

        @Override
        public String toString() {
            return "ring " + FaultLineFormat.formatSides(names);
        }
    }

    /**
     * A partial partition, which cuts each direction between the two sides independently with the probability
     * {@code share}.
     */
    record Partial(List<String> left, List<String> right, double share) implements Cutting {
        /**
         * Copies the sides and validates the arguments.
         *
         * @throws IllegalArgumentException if there is no link between the sides, or {@code share} is not between 0 and
         *     1
         */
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
        @Internal
        public SortedSet<Direction> directions(RandomGenerator random) {
            return Directions.randomSubset(random, share, left, right);
        }

        @Override
        public String toString() {
            return "partial " + FaultLineFormat.formatSides(left, right) + " share=" + share;
        }
    }

    /** Drops, duplicates, replays or corrupts each message with the given probability, depending on {@code kind}. */
    record Unreliable(FaultKind kind, double probability, Links links) implements OnLinks {
        /**
         * Validates the arguments.
         *
         * @throws IllegalArgumentException if the kind is not {@code LOSS}, {@code DUPLICATION}, {@code REPLAY} or
         *     {@code CORRUPTION}, or the probability is not at least 0 and below 1
         */
        public Unreliable {
            applyProbability(kind, probability, LinkFaults.NONE);
        }

        @Override
        @Internal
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

    /** Replaces the latency distribution of the links. */
    record Delayed(Delay delay, Links links) implements OnLinks {
        @Override
        public FaultKind kind() {
            return FaultKind.DELAY;
        }

        @Override
        @Internal
        public LinkFaults on(LinkFaults before) {
            return before.withDelay(delay);
        }

        @Override
        public String toString() {
            return "delay " + FaultLineFormat.format(delay) + " " + links;
        }
    }

    /** Limits the bandwidth of the links. */
    record Narrow(Bandwidth bandwidth, Links links) implements OnLinks {
        @Override
        public FaultKind kind() {
            return FaultKind.BANDWIDTH;
        }

        @Override
        @Internal
        public LinkFaults on(LinkFaults before) {
            return before.withBandwidth(bandwidth);
        }

        @Override
        public String toString() {
            return "bandwidth " + bandwidth.bytesPerSecond() + " queue=" + bandwidth.queueBytes() + " " + links;
        }
    }

    /** Holds some messages back, so that later messages overtake them. */
    record Reordered(Reordering reordering, Links links) implements OnLinks {
        @Override
        public FaultKind kind() {
            return FaultKind.REORDERING;
        }

        @Override
        @Internal
        public LinkFaults on(LinkFaults before) {
            return before.withReordering(reordering);
        }

        @Override
        public String toString() {
            return "reordering " + FaultLineFormat.format(reordering) + " " + links;
        }
    }

    /**
     * Resets the TCP connections between the nodes at the two ends of the links, or all connections for
     * {@link Links#ALL}.
     */
    record Reset(Links links) implements Effect {
        @Override
        public FaultKind kind() {
            return FaultKind.RESET;
        }

        /**
         * Returns each pair of nodes whose connections are reset, once, with the lexicographically smaller name first.
         *
         * @param names all node names; used only if the effect applies to all links
         */
        @Internal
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

    /**
     * Silently drops the packets of established TCP connections, in both directions and without a reset, like a
     * firewall that has forgotten them. The connections never recover, so the fault has no duration. Other connections
     * and new ones work.
     *
     * @param type which of the connections of each direction die
     * @param links the directions in which the connections were opened
     */
    record DeadConnection(ConnectionType type, Links links) implements Effect {
        @Override
        public FaultKind kind() {
            return FaultKind.DEAD_CONNECTION;
        }

        /**
         * Returns the affected directions, each from the node that opened the connection to the node that accepted it.
         *
         * @param names all node names; used only if the effect applies to all links
         */
        @Internal
        public SortedSet<Direction> directions(Collection<String> names) {
            return Directions.resolve(links, names);
        }

        @Override
        public String toString() {
            return "dead-connection " + type.word() + " " + links;
        }
    }

    /**
     * Restarts a proxy that carries all connections of the node {@code name}, such as a sidecar. The connections from
     * and to the node are reset when the fault begins, and new ones are refused until it ends. The node itself keeps
     * running.
     */
    record ProxyRestart(String name) implements Effect {
        @Override
        public FaultKind kind() {
            return FaultKind.PROXY_RESTART;
        }

        /** Returns whether the direction leads from or to the node. */
        @Internal
        public boolean covers(Direction direction) {
            return direction.from().equals(name) || direction.to().equals(name);
        }

        @Override
        public String toString() {
            return "proxy-restart " + name;
        }
    }

    /** Fills the disks of the named nodes, or of all nodes if {@code names} is empty. */
    record DiskFull(List<String> names) implements Effect {
        /** Fills the disk of every node. */
        public static final DiskFull ALL = new DiskFull(List.of());

        /** Makes an immutable copy of the names. */
        public DiskFull {
            names = List.copyOf(names);
        }

        @Override
        public FaultKind kind() {
            return FaultKind.DISK_FULL;
        }

        /** Returns whether the effect applies to the node {@code name}. */
        @Internal
        public boolean covers(String name) {
            return names.isEmpty() || names.contains(name);
        }

        @Override
        public String toString() {
            return "disk-full " + (names.isEmpty() ? "all" : String.join(",", names));
        }
    }

    /** Makes timers that are scheduled while the fault is active fire up to {@code mostNanos} late. */
    record Jitter(long mostNanos) implements Effect {
        /**
         * Validates the maximum delay.
         *
         * @throws IllegalArgumentException if it is negative
         */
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
