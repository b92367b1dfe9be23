package dev.muster.crdt.presence;

import dev.muster.crdt.Presence;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.WeakValueMap;
import dev.muster.crdt.replication.KnownMembers;
import dev.muster.crdt.replication.MembershipObserver;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Manages all presence topics of this node. A session is visible while its node is a member and has not been
 * unreachable for too long. The sessions of a departed node are removed when the replicator garbage collects that
 * node's writes.
 */
public final class PresenceTopics implements MembershipObserver {
    /** Sorts before every valid key. */
    private static final Key LOWEST_KEY = new Key(String.valueOf(Key.DIVIDER), Key.Type.COUNTER);

    /** At least as long as the identity of any real session, which counts toward the size limit. */
    private static final String LONGEST_SESSION_ID = "x".repeat(512);

    private final NodeId self;
    private final CrdtStore store;
    private final HandleContext handleContext;
    private final PresenceTimers timers;
    /** Topics are held weakly, so one is garbage collected once no session, subscription or reader refers to it. */
    private final WeakValueMap<String, PresenceTopic> topics = new WeakValueMap<>();

    private final AtomicLong sessionCounter = new AtomicLong();

    /** Used only by the replicator actor. */
    private final MemberVisibility visibility;

    private volatile KnownMembers knownMembers = KnownMembers.EMPTY;

    /** Includes this node from the start, even before the first membership event. */
    private volatile Set<NodeId> visibleNodes;

    public PresenceTopics(
            NodeId self, CrdtStore store, HandleContext handleContext, Duration hideAfter, LongSupplier nanoTime) {
        this.self = self;
        this.store = store;
        this.handleContext = handleContext;
        this.visibility = new MemberVisibility(hideAfter.toNanos());
        this.timers = new PresenceTimers(nanoTime, store::wakeReplicator);
        this.visibleNodes = Set.of(self);
    }

    /** Throws unless {@link Presence#join} accepts the key and the metadata on every node. Starts no session. */
    public static void requireValidSession(String key, Map<String, String> metadata) {
        CrdtStore.requireValidKey(Objects.requireNonNull(key, "the presence key must not be null"));
        Objects.requireNonNull(metadata, "the presence metadata must not be null")
                .forEach((name, value) -> {
                    Objects.requireNonNull(name, "a name in the presence metadata must not be null");
                    Objects.requireNonNull(value, () -> "the presence metadata [" + name + "] must not be null");
                });
        var entry = new Presence.Entry(key, LONGEST_SESSION_ID, PresenceElement.PLACEHOLDER_NODE, metadata);
        var unused = new PresenceElement(entry, 1).encode();
    }

    public Presence topic(String name) {
        CrdtStore.requireValidKey(name);
        return topics.computeIfAbsent(
                name, n -> new PresenceTopic(store.slot(new Key(n, Key.Type.PRESENCE)), store, this));
    }

    /**
     * Returns the number of visible sessions in each topic that has any. Scans every key in the store, but does not
     * decode sessions.
     */
    public SortedMap<String, Integer> countSessionsByTopic() {
        List<byte[]> nodePrefixes =
                visibleNodes.stream().map(PresenceElement::encodedPrefixOf).toList();
        SortedMap<String, Integer> counts = new TreeMap<>();
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            store.shard(shard).forEachKeyFrom(LOWEST_KEY, writes -> {
                int count = writes.key().type() == Key.Type.PRESENCE ? countSessions(writes, nodePrefixes) : 0;
                if (count > 0) {
                    counts.put(writes.key().name(), count);
                }
                return true;
            });
        }
        return counts;
    }

    private static int countSessions(DotStore writes, List<byte[]> nodePrefixes) {
        int[] count = {0};
        nodePrefixes.forEach(nodePrefix -> writes.forEachStartingWith(nodePrefix, session -> count[0]++));
        return count[0];
    }

    HandleContext handleContext() {
        return handleContext;
    }

    NodeId self() {
        return self;
    }

    PresenceTimers timers() {
        return timers;
    }

    /** Returns a globally unique session ID, made of this incarnation's uid and a counter. */
    String nextSessionId() {
        return Long.toHexString(self.uid()) + "-" + sessionCounter.incrementAndGet();
    }

    /** Returns the nodes whose sessions are visible. */
    Set<NodeId> visibleNodes() {
        return visibleNodes;
    }

    /** Returns whether the node was downed or removed, and so can never be a member again. */
    public boolean hasDeparted(NodeId node) {
        return knownMembers.departed().contains(node);
    }

    @Override
    public void onMembershipEvent(long nowNanos, MembershipEvent event) {
        knownMembers = knownMembers.updatedWith(event);
        visibility.onMembershipEvent(nowNanos, event);
        tick(nowNanos);
    }

    /**
     * Runs expired lease and grace timers, and updates which nodes are visible. Called periodically, never concurrently
     * with membership events.
     */
    @Override
    public void tick(long nowNanos) {
        timers.runDueActions();
        Set<NodeId> next = visibility.visibleMembers(nowNanos, knownMembers.current());
        next.add(self);
        if (!next.equals(visibleNodes)) {
            visibleNodes = Collections.unmodifiableSet(next);
            topics.forEach(PresenceTopic::signalListeners);
        }
    }

    @Override
    public boolean needsTicks() {
        return !timers.isEmpty() || visibility.hasHistories();
    }

    /** Returns the time until a tick has something to do, or {@link Long#MAX_VALUE}. */
    public long idleNanos() {
        return visibility.hasHistories() ? 0 : timers.idleNanos();
    }

    public void closeLocalSessions() {
        store.removeLocalPresenceSessions();
    }
}
