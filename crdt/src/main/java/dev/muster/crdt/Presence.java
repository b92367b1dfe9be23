package dev.muster.crdt;

import dev.muster.membership.NodeId;
import dev.muster.membership.Subscription;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Who is here, for one topic: sessions joined on any node, seen on every node. A session belongs to the incarnation of the
 * node it joined on and is never shown once that incarnation is not a member, so a dead node leaves no ghosts. Safe for
 * use from any thread.
 */
public interface Presence {
    /** The topic whose sessions these are. */
    String topic();

    /**
     * Makes a session appear on every node until it is closed or this node is gone. One key may have several sessions,
     * such as a user with two devices.
     *
     * @param key who is present, such as a user; 1 byte to 1 KiB
     * @param metadata what the others see, at most 1024 entries; key, metadata and identity together at most 64 KiB
     * @throws IllegalArgumentException if a bound is exceeded
     */
    Session join(String key, Map<String, String> metadata);

    /**
     * The same for a session that ends by itself when it is not renewed for the length of its lease: for clients whose
     * connection may look open long after they are gone.
     *
     * @param lease longer than the time between two renewals, by some lost ones; at most 100 days
     * @throws IllegalArgumentException if a bound is exceeded or the lease is not positive; nobody has joined then
     */
    Session join(String key, Map<String, String> metadata, Duration lease);

    /**
     * The sessions present as this node sees them, ordered by key, then session. Asks nobody and waits for nobody, like all
     * that reads here.
     */
    List<Entry> list();

    /** The sessions of one key; costs nothing that grows with the others. */
    List<Entry> list(String key);

    /** How many are present. Costs what has changed since somebody last read this topic here, not the number of sessions. */
    Count count();

    /**
     * Calls the listener with one {@link Diff} of all sessions present now (possibly empty), then with what changed since
     * its last call. A session that joins and leaves between two calls is not mentioned. A diff costs what changed, not the
     * number of sessions. Calls are serial, on a thread that may block, so a listener may look something up; see {@link
     * Profiles}. An exception from it is logged and ends nothing.
     */
    Subscription subscribe(Consumer<Diff> listener);

    /**
     * The same for a listener that does not want to hear of those who are soon back, such as a browser that connects to
     * another node because its own is restarted. When the last session of a key has left, the listener is told once the grace
     * is over. If the key is back before, one diff holds the old sessions among the left and the new among the joined, both
     * with the cause {@link Cause#RETURNED}.
     *
     * @param grace 0 to 100 days; a few times as long as a client takes to connect again
     */
    Subscription subscribe(Duration grace, Consumer<Diff> listener);

    /**
     * The same at most once in each interval, as by {@link Replicated#subscribe}: what changes meanwhile is joined into one diff.
     *
     * @param interval 0 to 100 days, from the end of a call to the next
     */
    default Subscription subscribe(Duration grace, Duration interval, Consumer<Diff> listener) {
        throw new UnsupportedOperationException(
                getClass().getName() + " does not support subscribing with an interval");
    }

    /** A presence of our own; closing it makes it disappear everywhere. Safe for use from any thread. */
    interface Session extends AutoCloseable {
        /** What the others see; the node is this one. */
        Entry entry();

        /**
         * Replaces the metadata, at once for every reader.
         *
         * @throws IllegalStateException if the session is closed
         * @throws IllegalArgumentException if the metadata is too large; it is unchanged then
         */
        void update(Map<String, String> metadata);

        /** Begins the lease anew, if there is one; false if the session is closed, also because its lease has ended. */
        boolean renew();

        /** Leaves; does nothing the second time. */
        @Override
        void close();
    }

    /**
     * One session present.
     *
     * @param key who is present
     * @param session identity of the session, unique in the cluster and over time
     * @param node the incarnation it joined on
     * @param metadata unmodifiable and sorted
     */
    record Entry(String key, String session, NodeId node, Map<String, String> metadata) {
        /** Copies the metadata. */
        public Entry {
            metadata = Collections.unmodifiableMap(new TreeMap<>(metadata));
        }
    }

    /**
     * How many are present.
     *
     * @param keys such as users
     * @param sessions such as their devices
     */
    record Count(int keys, int sessions) {}

    /**
     * What changed. An update is the old entry among the left and the new one among the joined, both with the cause
     * {@link Cause#UPDATED}.
     *
     * @param joined ordered by key, then session
     * @param left ordered by key, then session
     */
    record Diff(List<Change> joined, List<Change> left) {
        /** Copies both lists. */
        public Diff {
            joined = List.copyOf(joined);
            left = List.copyOf(left);
        }

        /** Whether nothing changed. */
        public boolean isEmpty() {
            return joined.isEmpty() && left.isEmpty();
        }
    }

    /**
     * One session that came or went, and why.
     *
     * @param entry the session, as it came or as it last was
     * @param cause why
     */
    record Change(Entry entry, Cause cause) {}

    /** Why a session came or went. */
    enum Cause {
        /** It joined, was there when the subscription began, or belongs to a node that was silent and is back. */
        JOINED,
        /** It was closed, or its lease ended. */
        LEFT,
        /** Its node has been unreachable for longer than {@link CrdtSettings#hideAfter}; it may come back. */
        NODE_SILENT,
        /** Its node was downed or removed, or has a newer incarnation. */
        NODE_GONE,
        /** Its metadata was replaced. */
        UPDATED,
        /** Another session of the same key is there instead; only told to who subscribed with a grace. */
        RETURNED
    }
}
