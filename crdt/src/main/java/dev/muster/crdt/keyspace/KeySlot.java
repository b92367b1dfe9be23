package dev.muster.crdt.keyspace;

import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/** A key that is in use on this node, and who watches it. What it holds is in its shard. */
public class KeySlot {
    private final Key key;
    private final int shardNumber;
    private final Set<KeySlot> watchedSlots;
    private final List<CoalescingNotifier> listeners = new CopyOnWriteArrayList<>();

    /**
     * A slot that nobody watches.
     *
     * @param watchedSlots holds this slot while somebody does
     */
    KeySlot(Key key, Set<KeySlot> watchedSlots) {
        this.key = key;
        this.watchedSlots = watchedSlots;
        this.shardNumber = key.shard();
    }

    public final Key key() {
        return key;
    }

    /** The number of the key's shard. */
    public final int shardNumber() {
        return shardNumber;
    }

    /** The writes to the key are now those of this shard. Called under the shard's lock. */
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
