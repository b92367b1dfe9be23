package dev.muster.crdt.keyspace;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Shard;
import dev.muster.membership.threads.ClockRange;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** The replicator's view of a node's shards. A real node uses {@link CrdtStore}, and simulations use a plain list. */
public interface Keyspace {
    /** Returns the current state of the shard. */
    Shard shard(int shardNumber);

    /** Merges a received delta into the shard. */
    void join(int shardNumber, Delta delta);

    /** Performs a local write: atomically computes a delta from the shard's current state and merges it. */
    void write(int shardNumber, Function<Shard, Delta> mutator);

    /** Discards the replacement records that lie within these dots, because no member needs them anymore. */
    void dropReplacements(int shardNumber, CausalContext dots);

    /**
     * Removes from this node's records what they have inherited from the records that had these dots in an earlier
     * version of the shard, because all members have received those.
     */
    void dropInheritedDots(int shardNumber, Shard earlier, CausalContext dots);

    /**
     * Publishes the departed replicas about which this node and all members are in sync. Called again whenever that set
     * changes.
     */
    void setSettledReplicas(SettledReplicas settled);

    /** Marks some of this node's unacknowledged writes to the shard, which the selector picks, as acknowledged. */
    void acknowledge(int shardNumber, UnaryOperator<CausalContext> selector);

    /**
     * Returns the shortest time to live that any key of the shard was given. It is {@link Long#MAX_VALUE} only if the
     * shard has never had a key that {@linkplain HiddenKeys#isExpiry concerns expiry}.
     */
    long shortestTimeToLiveMillis(int shardNumber);

    /** Returns this node's wall clock. */
    ClockRange wallClock();
}
