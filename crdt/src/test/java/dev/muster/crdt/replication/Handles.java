package dev.muster.crdt.replication;

import dev.muster.crdt.Level;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.KeySlot;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** Provides a handle context for tests without a replicator. Reads return the local state. */
public final class Handles implements HandleContext.Replication {
    private static final CompletionStage<Void> DONE = CompletableFuture.completedFuture(null);

    private Handles() {}

    /** Returns the key of a top-level counter. */
    public static Key counter(String name) {
        return new Key(name, Key.Type.COUNTER);
    }

    public static HandleContext handleContext(Executor executor) {
        return new HandleContext(executor, NodeThreads.standalone("test")::delayed, new Handles());
    }

    @Override
    public CompletionStage<Void> syncShard(int shard, Level level, Duration timeout) {
        return DONE;
    }

    @Override
    public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
        return DONE;
    }

    @Override
    public SessionToken createToken(KeySlot slot) {
        return SessionToken.NONE;
    }

    @Override
    public boolean isClosed() {
        return false;
    }
}
