package dev.muster.crdt.keyspace;

import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The local state of a key that is in use on this node, mainly its listeners. The key's data is stored in its shard.
 */
public class KeySlot {
    private final Key key;
    private final int shardNumber;
    private final Set<KeySlot> watchedSlots;
    private final List<CoalescingNotifier> listeners = new CopyOnWriteArrayList<>();

    /**
     * Creates a slot without listeners.
     *
     * @param watchedSlots the set that keeps this slot strongly reachable while it has listeners
     */
    KeySlot(Key key, Set<KeySlot> watchedSlots) {
        this.key = key;
        this.watchedSlots = watchedSlots;
        this.shardNumber = key.shard();
    }

    public final Key key() {
        return key;
    }

    public final int shardNumber() {
        return shardNumber;
    }

    /** Called under the shard's lock when the key's live writes have changed, with the new state of the shard. */
    void onShardUpdated(Shard shard) {}

    public final void addListener(CoalescingNotifier listener) {
        synchronized (listeners) {
            listeners.add(listener);
            watchedSlots.add(this);
        }
        listener.signal();
    }

    public final void removeListener(CoalescingNotifier listener) {
        synchronized (listeners) {
            listeners.remove(listener);
            if (listeners.isEmpty()) {
                watchedSlots.remove(this);
            }
        }
    }

    final void signalListeners() {
        for (CoalescingNotifier listener : listeners) {
            listener.signal();
        }
    }
}
