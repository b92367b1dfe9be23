package dev.muster.crdt;

import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.HeldStage;
import dev.muster.crdt.simulation.SimulatedReplica;
import dev.muster.membership.threads.HeldEffects;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The ordinary handles, on a replica of a test kit. */
record SimulatedData(SimulatedReplica replica) implements ReplicatedData, StoreBackedValues {
    @Override
    public CrdtStore store() {
        return replica.store();
    }

    @Override
    public HandleContext handleContext() {
        return replica.handleContext();
    }

    @Override
    public @Nullable Key parentMapKey() {
        return null;
    }

    @Override
    public BoundedCounters boundedCounters() {
        return key -> new SlotBoundedCounter(
                store().slot(CrdtStore.requireValidKey(null, key, Key.Type.BOUNDED_COUNTER)),
                store(),
                handleContext(),
                replica::take);
    }

    @Override
    public Presence presence(String topic) {
        return replica.presence(topic);
    }

    @Override
    public List<String> keys(KeyKind kind, String prefix, String after, int limit) {
        return KeyListing.list(store(), kind, prefix, after, limit);
    }

    @Override
    public CompletionStage<Void> flush(Level level, Duration timeout) {
        return HeldStage.after(
                HeldEffects.ifAny(), handleContext(), "flush(...)", timeout, () -> replica.flush(level, timeout));
    }

    @Override
    public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
        return replica.catchUp(token, timeout);
    }
}
