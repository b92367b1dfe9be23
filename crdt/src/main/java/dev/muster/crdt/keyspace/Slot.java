package dev.muster.crdt.keyspace;

import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/** A key that is in use on this node, and who watches it. What it holds is in its shard. */
public class Slot {
    private final Key key;
    private final int shard;
    private final Set<Slot> watched;
    private final List<Notification> watchers = new CopyOnWriteArrayList<>();

    /**
     * A slot that nobody watches.
     *
     * @param watched holds this slot while somebody does
     */
    Slot(Key key, Set<Slot> watched) {
        this.key = key;
        this.watched = watched;
        this.shard = key.shard();
    }

    public final Key key() {
        return key;
    }

    /** The number of the key's shard. */
    public final int shard() {
        return shard;
    }

    /** The writes to the key are now those of this shard. Called under the shard's lock. */
    void updated(Shard now) {}

    public final void watch(Notification watcher) {
        synchronized (watchers) {
            watchers.add(watcher);
            watched.add(this);
        }
        watcher.signal();
    }

    public final void unwatch(Notification watcher) {
        synchronized (watchers) {
            watchers.remove(watcher);
            if (watchers.isEmpty()) {
                watched.remove(this);
            }
        }
    }

    final void signal() {
        for (Notification watcher : watchers) {
            watcher.signal();
        }
    }
}
