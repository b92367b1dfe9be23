package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.replication.ReplicationMessage.ContextReply;
import dev.muster.membership.NodeId;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Decides when this node has <em>joined</em>, which means that it has the cluster's data. The reports of its peers do
 * not show that, because they may all be new too. A node has joined once it has all that one peer reported after
 * joining. If every member is still joining, there is no other data, and the peers' reports are enough.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class JoinTracker {
    private final Keyspace keyspace;
    /** For each neighbor that has joined, the first context that it has reported for each shard since. */
    private final Map<NodeId, Map<Integer, CausalContext>> targets = new HashMap<>();
    /** The neighbors that have replied, since the membership changed, that they are still joining. */
    private final Set<NodeId> joiningNeighbors = new HashSet<>();

    /** For each peer, the round from which its reports count if all members are joining. */
    private final Map<NodeId, Long> rounds = new HashMap<>();

    private boolean hasJoined;

    JoinTracker(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    boolean hasJoined() {
        return hasJoined;
    }

    void onMembersChanged(Set<NodeId> members) {
        targets.keySet().retainAll(members);
        joiningNeighbors.clear();
        rounds.clear();
    }

    void onContextReply(NodeId from, int shard, ContextReply reply) {
        if (hasJoined) {
            return;
        }
        if (reply.isJoining()) {
            joiningNeighbors.add(from);
        } else {
            targets.computeIfAbsent(from, first -> new HashMap<>()).putIfAbsent(shard, reply.context());
        }
    }

    /** Checks whether this node has joined, and schedules the queries that are still needed. */
    void tick(Collection<Neighbor> neighbors, boolean isMembershipStable) {
        if (hasJoined) {
            return;
        }
        boolean arePeersJoining = true;
        for (Neighbor peer : neighbors) {
            if (peer.isPeer) {
                hasJoined |= checkOrQuery(peer);
                arePeersJoining &= isJoining(peer);
            }
        }
        // A node may hear of itself before it hears of the other members.
        if (arePeersJoining && (isMembershipStable || !neighbors.isEmpty())) {
            hasJoined |= areAllJoiningOrQuery(neighbors);
        }
        if (hasJoined) {
            targets.clear();
            joiningNeighbors.clear();
        }
    }

    private boolean isJoining(Neighbor neighbor) {
        return joiningNeighbors.contains(neighbor.node) && !targets.containsKey(neighbor.node);
    }

    /** One shard is enough to ask a peer again and again whether it has joined. */
    private boolean checkOrQuery(Neighbor peer) {
        Map<Integer, CausalContext> target = targets.get(peer.node);
        if (target == null) {
            peer.reports.shardsToQuery.set(0);
            return false;
        }
        boolean hasAll = true;
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            CausalContext context = target.get(shard);
            if (context == null) {
                peer.reports.shardsToQuery.set(shard);
            }
            hasAll &= context != null && context.leq(keyspace.shard(shard).context());
        }
        return hasAll;
    }

    private boolean areAllJoiningOrQuery(Collection<Neighbor> neighbors) {
        boolean areAll = true;
        for (Neighbor neighbor : neighbors) {
            if (!joiningNeighbors.contains(neighbor.node) && !targets.containsKey(neighbor.node)) {
                neighbor.reports.shardsToQuery.set(0);
            }
            areAll &= isJoining(neighbor) && (!neighbor.isPeer || hasDataOf(neighbor));
        }
        return areAll;
    }

    /** An earlier report would miss what the peer has received from a member that has gone since. */
    private boolean hasDataOf(Neighbor peer) {
        long round = rounds.computeIfAbsent(peer.node, first -> peer.reports.startRound());
        return peer.reports.countUnconfirmedShards(round) == 0;
    }

    void reportWaits(Collection<Neighbor> neighbors, SlowWaits waits) {
        if (!hasJoined && !neighbors.isEmpty()) {
            waits.add(
                    this,
                    "the replicated data of one of the members "
                            + neighbors.stream()
                                    .filter(neighbor -> !isJoining(neighbor))
                                    .map(neighbor -> neighbor.node)
                                    .toList());
        }
    }
}
