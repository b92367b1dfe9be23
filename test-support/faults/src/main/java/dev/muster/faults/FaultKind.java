package dev.muster.faults;

import dev.muster.faults.marker.Internal;
import java.util.Locale;

/**
 * The kinds of fault that a {@link FaultPlan} can contain.
 *
 * <p>New constants must be added at the end: random plans are generated kind by kind in this order, so any other change
 * would alter the plan of an existing seed.
 */
public enum FaultKind {
    /** A node is killed without a graceful shutdown, and starts again when the fault ends. */
    CRASH,
    /** A node is killed and starts again immediately. */
    RESTART,
    /** A node is frozen completely; see {@link PauseMode#STOP}. */
    PAUSE,
    /** A node's traffic is held while its timers keep firing; see {@link PauseMode#BLOCK}. */
    BLOCK,
    /** A node is starved of CPU; see {@link Slowness}. */
    SLOW,
    /** Specific directions are cut, while the opposite directions stay open. */
    CUT,
    /** Two groups of nodes cannot reach each other. */
    PARTITION,
    /** Two groups of nodes cannot reach each other, but one node reaches both. */
    BRIDGE,
    /** Each node can reach only its two neighbors in a ring. */
    RING,
    /** Randomly chosen directions between two groups of nodes are cut. */
    PARTIAL,
    /** Messages are lost. */
    LOSS,
    /** Messages arrive twice. */
    DUPLICATION,
    /** Copies of earlier messages are delivered again. */
    REPLAY,
    /** Messages are delayed. */
    DELAY,
    /** Links have limited bandwidth. */
    BANDWIDTH,
    /** Timers fire late. */
    JITTER,
    /** Bits in messages are flipped. */
    CORRUPTION,
    /** Some messages are held back, so that later messages overtake them. */
    REORDERING,
    /** TCP connections are reset at both ends. */
    RESET,
    /** A node's wall clock is skewed. */
    CLOCK,
    /** A node's disk is full. */
    DISK_FULL,
    /** An established TCP connection silently stops delivering, while new connections work. */
    DEAD_CONNECTION,
    /** A node's connections are reset, and new ones are refused until the fault ends. */
    PROXY_RESTART;

    /** Returns the keyword of this kind in a plan: its name in lower case with hyphens, such as {@code disk-full}. */
    @Internal
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Returns whether a fault of this kind is instantaneous and so has no duration. This is true for {@link #RESTART},
     * {@link #RESET} and {@link #DEAD_CONNECTION}.
     */
    @Internal
    public boolean isInstant() {
        return this == RESTART || this == RESET || this == DEAD_CONNECTION;
    }
}
