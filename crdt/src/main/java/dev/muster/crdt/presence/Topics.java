package dev.muster.crdt.presence;

import dev.muster.crdt.Presence;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import dev.muster.crdt.keyspace.WeakValues;
import dev.muster.crdt.replication.KnownMembers;
import dev.muster.crdt.replication.MembershipFollower;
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
public final class Topics implements MembershipFollower {
    /** Comes before every key that there can be. */
    private static final Key FIRST = new Key(String.valueOf(Key.DIVIDER), Key.Type.COUNTER);

    private final NodeId self;
    private final Store store;
    private final Watching watching;
    private final Alarms alarms;
    /** Whoever has a session, watches or reads holds the topic. */
    private final WeakValues<String, Topic> topics = new WeakValues<>();

    private final AtomicLong sessions = new AtomicLong();

    /** Only the actor uses it. */
    private final Visibility visibility;

    private volatile KnownMembers known = KnownMembers.EMPTY;

    /** Our own entries are shown from the start, whatever the membership has told us yet. */
    private volatile Set<NodeId> shown;

    public Topics(NodeId self, Store store, Watching watching, Duration hideAfter, LongSupplier nanoTime) {
        this.self = self;
        this.store = store;
        this.watching = watching;
        this.visibility = new Visibility(hideAfter.toNanos());
        this.alarms = new Alarms(nanoTime);
        this.shown = Set.of(self);
    }

    public Presence topic(String name) {
        Store.requireKey(name);
        return topics.get(name, n -> new Topic(store.slot(new Key(n, Key.Type.PRESENCE)), store, this));
    }

    /** How many sessions are shown in each topic that has any. Looks at every key of the store, but decodes no session. */
    public SortedMap<String, Integer> sessionsByTopic() {
        List<byte[]> owners = shown.stream().map(PresenceElement::prefix).toList();
        SortedMap<String, Integer> counts = new TreeMap<>();
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            store.shard(shard).forEachKeyFrom(FIRST, written -> {
                int count = written.key().type() == Key.Type.PRESENCE ? count(written, owners) : 0;
                if (count > 0) {
                    counts.put(written.key().name(), count);
                }
                return true;
            });
        }
        return counts;
    }

    private static int count(DotStore written, List<byte[]> owners) {
        int[] count = {0};
        owners.forEach(owner -> written.forEachStartingWith(owner, session -> count[0]++));
        return count[0];
    }

    Watching watching() {
        return watching;
    }

    NodeId self() {
        return self;
    }

    Alarms alarms() {
        return alarms;
    }

    /** A session identity no other has: the incarnation's uid and a number. */
    String nextSession() {
        return Long.toHexString(self.uid()) + "-" + sessions.incrementAndGet();
    }

    /** The nodes whose entries are shown. */
    Set<NodeId> shown() {
        return shown;
    }

    /** Whether the node was a member and never will be again. */
    public boolean isGone(NodeId node) {
        return known.gone().contains(node);
    }

    /** Called serially with each membership event. */
    @Override
    public void changed(long nowNanos, MembershipEvent event) {
        known = known.after(event);
        visibility.changed(nowNanos, event);
        tick(nowNanos);
    }

    /** Ends leases, and hides or shows the sessions of nodes. Called now and then, serially with the events. */
    @Override
    public void tick(long nowNanos) {
        alarms.ring();
        Set<NodeId> next = visibility.shown(nowNanos, known.present());
        next.add(self);
        if (!next.equals(shown)) {
            shown = Collections.unmodifiableSet(next);
            topics.forEach(Topic::signal);
        }
    }

    /** Ends all sessions of this node. */
    public void leave() {
        store.leave();
    }
}
