package dev.muster.crdt.keyspace;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Shard;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.HeldEffects;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The writes of one handler to one store, which wait among its {@link HeldEffects}. The handler reads them from private
 * copies of their shards, which are cheap because shards are immutable. Not thread safe.
 */
public final class HeldWrites {
    private static final Logger LOG = OneLineLogger.of(HeldWrites.class);

    private final CrdtStore store;
    private final HeldEffects effects;
    private final Map<Integer, Preview> previews = new HashMap<>(2);

    private static final class Preview {
        private final Queue<Function<Shard, Delta>> unapplied = new ArrayDeque<>(2);
        private @Nullable Shard shard;
    }

    private HeldWrites(CrdtStore store, HeldEffects effects) {
        this.store = store;
        this.effects = effects;
    }

    /** Returns where a write of the calling thread has to wait, or null if it takes effect at once. */
    public static @Nullable HeldWrites forNewWrite(CrdtStore store) {
        return in(HeldEffects.forNewEffect(), store);
    }

    /** Returns null unless the calling thread has writes that are waiting. */
    public static @Nullable HeldWrites ifAny(CrdtStore store) {
        return in(HeldEffects.ifAny(), store);
    }

    private static @Nullable HeldWrites in(@Nullable HeldEffects effects, CrdtStore store) {
        return effects == null
                ? null
                : effects.previewOf(store, HeldWrites.class, () -> new HeldWrites(store, effects));
    }

    /** Adds a write. Its handler has returned by the time that it runs, so a failure can only be logged. */
    public void hold(Runnable write) {
        effects.add(() -> {
            try {
                write.run();
            } catch (RuntimeException failure) {
                LOG.warn("Failed to apply a handler's write to replicated data", failure);
            }
        });
    }

    /** Applies a write to the handler's copy, and throws if it is invalid. */
    public void preview(int shardNumber, Function<Shard, Delta> mutator) {
        previewLazily(shardNumber, mutator);
        shard(shardNumber);
    }

    /** Like {@link #preview}, for a write that cannot fail. It costs nothing more unless the handler reads it. */
    void previewLazily(int shardNumber, Function<Shard, Delta> mutator) {
        previews.computeIfAbsent(shardNumber, any -> new Preview()).unapplied.add(mutator);
    }

    /** See {@link HeldEffects#release}. */
    void release(String call) {
        effects.release(call);
    }

    public boolean hasWritten(int shardNumber) {
        return previews.containsKey(shardNumber);
    }

    /** Returns a shard as the handler sees it. */
    public Shard shard(int shardNumber) {
        Preview preview = previews.get(shardNumber);
        if (preview == null || preview.shard == null) {
            store.flushCounters();
        }
        if (preview == null) {
            return store.shard(shardNumber);
        }
        Shard shard = preview.shard == null ? store.shard(shardNumber) : preview.shard;
        preview.shard = shard;
        while (!preview.unapplied.isEmpty()) {
            shard = shard.join(preview.unapplied.remove().apply(shard)).shard();
            preview.shard = shard;
        }
        return shard;
    }
}
