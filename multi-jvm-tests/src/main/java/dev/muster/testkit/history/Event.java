package dev.muster.testkit.history;

import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * One immutable entry in a {@link History}. Timestamps come from {@link System#nanoTime()}, which all JVMs on one
 * machine share, and are compared numerically.
 */
public sealed interface Event extends Serializable {

    /** Returns the time of the event, in nanoseconds. */
    long atNanos();

    /**
     * A client started an operation.
     *
     * @param number the id that pairs this event with its {@link Ended} event
     */
    record Invoked(long atNanos, long number, String client, Operation operation) implements Event {
        /** Creates the event. The client name must have 1 to 1,024 characters. */
        public Invoked {
            HistoryLimits.requireName("client", client);
        }
    }

    /** An operation ended, either with a known outcome or because its client stopped waiting for one. */
    record Ended(long atNanos, long number, Outcome outcome) implements Event {}

    /**
     * An event observed by a node or by the test kit, as opposed to a client operation. Record it with
     * {@link History#observed}, or push it from a node with {@code Probe.push}.
     */
    sealed interface Observation extends Event {}

    /**
     * An incarnation of an entity became active, and may reply and write from this time on.
     *
     * @param incarnation an id that is unique for this entity within the history
     * @param epoch the fencing epoch, which is higher for every later incarnation; null if the entity is not fenced
     */
    record Activated(
            long atNanos,
            String node,
            String entity,
            String incarnation,
            @Nullable Long epoch) implements Observation {
        /** Creates the event. Each name must have 1 to 1,024 characters. */
        public Activated {
            HistoryLimits.requireName("node", node);
            HistoryLimits.requireName("entity", entity);
            HistoryLimits.requireName("incarnation", incarnation);
        }
    }

    /** An incarnation of an entity stopped because it was passivated, handed off or fenced. */
    record Deactivated(long atNanos, String node, String entity, String incarnation) implements Observation {
        /** Creates the event. Each name must have 1 to 1,024 characters. */
        public Deactivated {
            HistoryLimits.requireName("node", node);
            HistoryLimits.requireName("entity", entity);
            HistoryLimits.requireName("incarnation", incarnation);
        }
    }

    /** A node ended, which deactivates every incarnation that was active on it. */
    record NodeEnded(long atNanos, String node) implements Observation {
        /** Creates the event. The node name must have 1 to 1,024 characters. */
        public NodeEnded {
            HistoryLimits.requireName("node", node);
        }
    }

    /**
     * An incarnation of an entity attempted a side effect, such as a write to a store.
     *
     * @param fromNanos the time at which the attempt began
     * @param atNanos the time at which its outcome was known, not before {@code fromNanos}
     */
    record Effect(long fromNanos, long atNanos, String entity, String incarnation, Acceptance acceptance)
            implements Observation {
        /** Creates the event. Each name must have 1 to 1,024 characters. */
        public Effect {
            HistoryLimits.requireName("entity", entity);
            HistoryLimits.requireName("incarnation", incarnation);
            if (atNanos < fromNanos) {
                throw new IllegalArgumentException(
                        "atNanos must be at least fromNanos " + fromNanos + ", was " + atNanos);
            }
        }
    }

    /**
     * A message arrived at its receiver.
     *
     * @param sequence the sequence number that the sender assigned
     */
    record Delivered(long atNanos, String receiver, String sender, long sequence) implements Observation {
        /** Creates the event. Each name must have 1 to 1,024 characters. */
        public Delivered {
            HistoryLimits.requireName("receiver", receiver);
            HistoryLimits.requireName("sender", sender);
        }
    }

    /**
     * A node held an exclusive lock or a leadership at some instant between two times. Read the clock before and after
     * a call of {@code isHeld} that returns true, so that a pause of the thread cannot produce a false overlap.
     *
     * @param fromNanos the time before the call
     * @param atNanos the time after the call, not before {@code fromNanos}
     * @param token the fencing token, which distinguishes the grants to one node
     */
    record LockHeld(long fromNanos, long atNanos, String node, String lock, long token) implements Observation {
        /** Creates the event. Each name must have 1 to 1,024 characters. */
        public LockHeld {
            HistoryLimits.requireName("node", node);
            HistoryLimits.requireName("lock", lock);
            if (atNanos < fromNanos) {
                throw new IllegalArgumentException(
                        "atNanos must be at least fromNanos " + fromNanos + ", was " + atNanos);
            }
        }
    }

    /** The replicas converged: from this time on, every replica has all updates that completed before it. */
    record Settled(long atNanos) implements Observation {}
}
