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
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * All presence topics of this node. Entries are shown while their owner is a member and has not been unreachable for long; those
 * of an owner that is gone are removed when the replicator retires it.
 */
public final class PresenceTopics implements MembershipObserver {
    /** Comes before every key that there can be. */
    private static final Key LOWEST_KEY = new Key(String.valueOf(Key.DIVIDER), Key.Type.COUNTER);

    private final NodeId self;
    private final CrdtStore store;
    private final HandleContext handleContext;
    private final PresenceTimers timers;
    /** Whoever has a session, watches or reads holds the topic. */
    private final WeakValueMap<String, PresenceTopic> topics = new WeakValueMap<>();

    private final AtomicLong sessionCounter = new AtomicLong();

    /** Only the actor uses it. */
    private final MemberVisibility visibility;

    private volatile KnownMembers knownMembers = KnownMembers.EMPTY;

    /** Our own entries are shown from the start, whatever the membership has told us yet. */
    private volatile Set<NodeId> visibleNodes;

    public PresenceTopics(
            NodeId self, CrdtStore store, HandleContext handleContext, Duration hideAfter, LongSupplier nanoTime) {
        this.self = self;
        this.store = store;
        this.handleContext = handleContext;
        this.visibility = new MemberVisibility(hideAfter.toNanos());
        this.timers = new PresenceTimers(nanoTime);
        this.visibleNodes = Set.of(self);
    }

    public Presence topic(String name) {
        CrdtStore.requireValidKey(name);
        return topics.computeIfAbsent(
                name, n -> new PresenceTopic(store.slot(new Key(n, Key.Type.PRESENCE)), store, this));
    }

    /** How many sessions are shown in each topic that has any. Looks at every key of the store, but decodes no session. */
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

    /** A session identity no other has: the incarnation's uid and a number. */
    String nextSessionId() {
        return Long.toHexString(self.uid()) + "-" + sessionCounter.incrementAndGet();
    }

    /** The nodes whose entries are shown. */
    Set<NodeId> visibleNodes() {
        return visibleNodes;
    }

    /** Whether the node was a member and never will be again. */
    public boolean hasDeparted(NodeId node) {
        return knownMembers.departed().contains(node);
    }

    /** Called serially with each membership event. */
    @Override
    public void onMembershipEvent(long nowNanos, MembershipEvent event) {
        knownMembers = knownMembers.updatedWith(event);
        visibility.onMembershipEvent(nowNanos, event);
        tick(nowNanos);
    }

    /** Ends leases, and hides or shows the sessions of nodes. Called now and then, serially with the events. */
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

    /** Ends all sessions of this node. */
    public void closeLocalSessions() {
        store.removeLocalPresenceSessions();
    }
}
