package dev.muster.crdt.keyspace;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Shard;
import java.util.function.Function;

/** The shards of one node, as the replicator sees them: a list in simulation, the handles' store in a node. */
public interface Keyspace {
    /** The shard as it is now. */
    Shard shard(int shardNumber);

    /** Joins received data into a shard. */
    void join(int shardNumber, Delta delta);

    /** Joins a delta that this node writes, made for the shard as it is at that moment. */
    void write(int shardNumber, Function<Shard, Delta> mutator);

    /** Drops the replacements that lie within these dots: nobody needs to be told of them any more. */
    void dropReplacements(int shardNumber, CausalContext dots);

    /** This node has been level with all members about departed replicas; these are they. Called again when there are others. */
    void setSettledReplicas(SettledReplicas settled);
}
