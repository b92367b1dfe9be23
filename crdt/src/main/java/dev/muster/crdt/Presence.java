package dev.muster.crdt;

import dev.muster.crdt.presence.PresenceTopics;
import dev.muster.membership.NodeId;
import dev.muster.membership.Subscription;
import dev.muster.membership.marker.Internal;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Tracks who is present in one topic, such as the users in a chat room. A session can join on any node and is visible
 * on all nodes.
 *
 * <pre>{@code
 * Presence room = crdts.presence("room-42");
 * try (Presence.Session session = room.join("alice", Map.of("status", "online"))) {
 *     int users = room.count().keys();
 * }
 * }</pre>
 *
 * <p>A session belongs to the node incarnation on which it joined, and is never shown after that incarnation stops
 * being a member, so a crashed node leaves no stale sessions. Thread safe.
 */
public interface Presence {
    /**
     * Checks the arguments of {@link #join(String, Map)} without starting a session, for callers that join later. The
     * size limit reserves room for the session identity of any node, so about 63 KiB remain for the key and metadata.
     *
     * @throws IllegalArgumentException if a limit is exceeded, or the key is empty
     */
    @Internal
    static void requireValidSession(String key, Map<String, String> metadata) {
        PresenceTopics.requireValidSession(key, metadata);
    }

    /** Returns the name of the topic. */
    String topic();

    /**
     * Starts a session that is visible on every node until it is closed or this node leaves the cluster. A key can have
     * several sessions, such as a user with two devices.
     *
     * @param key identifies who is present, such as a user ID; 1 byte to 1 KiB
     * @param metadata data shown to all readers; at most 1024 entries. The key, metadata and session identity together
     *     must not exceed 64 KiB.
     * @throws IllegalArgumentException if a limit is exceeded
     */
    Session join(String key, Map<String, String> metadata);

    /**
     * Starts a session like {@link #join(String, Map)}, but closes it automatically unless it is
     * {@linkplain Session#renew renewed} within the lease. Use this for clients whose connection can appear open long
     * after they are gone.
     *
     * @param lease long enough to tolerate a few lost renewals; at most 100 days
     * @throws IllegalArgumentException if a limit is exceeded or the lease is not positive, in which case no session is
     *     started
     */
    Session join(String key, Map<String, String> metadata, Duration lease);

    /**
     * Returns the sessions in this node's copy, ordered by key and then by session ID. Like all reads of a topic, it is
     * local and does not block.
     */
    List<Entry> list();

    /** Returns the sessions of one key, without iterating over those of other keys. */
    List<Entry> list(String key);

    /**
     * Returns the number of keys and sessions present. The cost depends on the changes since the topic was last read on
     * this node, not on the number of sessions.
     */
    Count count();

    /**
     * Calls the listener with a {@link Diff} that contains all current sessions (possibly none), and then with the
     * changes since the previous call. A session that joins and leaves between two calls is not reported. The cost of a
     * diff depends on the changes, not on the number of sessions.
     *
     * <p>Calls are serial and run on Pekko's blocking dispatcher, so the listener may block, for example to look up
     * {@link Profiles}. If it throws, the exception is logged and the subscription continues.
     */
    Subscription subscribe(Consumer<Diff> listener);

    /**
     * Subscribes like {@link #subscribe(Consumer)}, but delays reporting that a key's last session has left until a
     * grace period has passed. Use this to hide brief disconnects, such as a browser that reconnects to another node
     * during a restart. If the key returns within the grace period, one diff lists the old sessions as left and the new
     * ones as joined, both with the cause {@link Cause#RETURNED}.
     *
     * @param grace 0 to 100 days; choose a few times as long as a client takes to reconnect
     */
    Subscription subscribe(Duration grace, Consumer<Diff> listener);

    /**
     * Subscribes like {@link #subscribe(Duration, Consumer)}, but calls the listener at most once per interval, as
     * {@link Replicated#subscribe} does. Changes in between are coalesced into one diff.
     *
     * @param interval the minimum time from the end of one call to the start of the next; 0 to 100 days
     * @throws UnsupportedOperationException if a custom implementation, such as a test double, does not override this
     *     method
     */
    default Subscription subscribe(Duration grace, Duration interval, Consumer<Diff> listener) {
        throw new UnsupportedOperationException(
                getClass().getName() + " does not support subscribing with an interval");
    }

    /** A session that joined on this node. Closing it removes it on all nodes. Thread safe. */
    interface Session extends AutoCloseable {
        /** Returns the entry that readers of the topic see for this session. */
        Entry entry();

        /**
         * Replaces the metadata atomically: readers see either the old or the new metadata.
         *
         * @throws IllegalStateException if the session is closed
         * @throws IllegalArgumentException if the metadata is too large, in which case it is unchanged
         */
        void update(Map<String, String> metadata);

        /**
         * Restarts the lease, if the session has one.
         *
         * @return false if the session is closed, which includes expiry of its lease and a stop of this node
         */
        boolean renew();

        /** Leaves the topic. Further calls have no effect. */
        @Override
        void close();
    }

    /**
     * A session that is present in a topic.
     *
     * @param key identifies who is present, such as a user ID
     * @param session the session ID, which is unique in the cluster and never reused
     * @param node the node incarnation on which the session joined
     * @param metadata the session's metadata, sorted and unmodifiable
     */
    record Entry(String key, String session, NodeId node, Map<String, String> metadata) {
        /** Creates an entry with a sorted copy of the metadata. */
        public Entry {
            metadata = Collections.unmodifiableMap(new TreeMap<>(metadata));
        }
    }

    /**
     * The number of keys and sessions in a topic.
     *
     * @param keys the number of distinct keys, such as users
     * @param sessions the number of sessions, such as the users' devices
     */
    record Count(int keys, int sessions) {}

    /**
     * The changes to a topic between two calls of a listener. A metadata update appears as the old entry in
     * {@code left} and the new entry in {@code joined}, both with the cause {@link Cause#UPDATED}.
     *
     * @param joined the sessions that appeared, ordered by key and then by session ID
     * @param left the sessions that disappeared, in the same order
     */
    record Diff(List<Change> joined, List<Change> left) {
        /** Creates a diff with unmodifiable copies of the lists. */
        public Diff {
            joined = List.copyOf(joined);
            left = List.copyOf(left);
        }

        /** Returns whether no session joined or left. */
        public boolean isEmpty() {
            return joined.isEmpty() && left.isEmpty();
        }
    }

    /**
     * A session that joined or left, with the reason.
     *
     * @param entry the session when it joined, or its last state before it left
     * @param cause the reason for the change
     */
    record Change(Entry entry, Cause cause) {}

    /** The reason why a session joined or left. */
    enum Cause {
        /**
         * The session joined, was already present when the subscription began, or belongs to a node that is reachable
         * again.
         */
        JOINED,
        /** The session was closed, or its lease expired. */
        LEFT,
        /**
         * The session's node has been unreachable for longer than {@link CrdtSettings#hideAfter}. The session may
         * reappear.
         */
        NODE_SILENT,
        /** The session's node was downed, removed, or replaced by a newer incarnation. */
        NODE_GONE,
        /** The session's metadata was replaced. */
        UPDATED,
        /**
         * Another session of the same key replaced this one. Reported only to listeners that subscribed with a grace
         * period.
         */
        RETURNED
    }
}
