package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;

/**
 * Decides to which neighbors this node sends changes unasked, its <em>links</em>, and how often.
 *
 * <p>In a small cluster, every member is a link, and gets each of this node's writes at once. In a large one, the links
 * are those of the {@link RelayTree}, and carry the writes of all members. Each then carries at most one batch in a fixed
 * gap, so neither more writes nor slower members cause more messages. A new link gets the backlog that it lacks, because
 * those changes may have been on their way through a member that has failed.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class DeltaRouter {
    /** Links toward the root carry fewer writes, so a shorter gap there saves more time than it costs messages. */
    private static final int UPWARD_BATCHES_PER_GAP = 3;

    /** At most this many writes to a shard bypass the tree without a query for what the neighbor has. */
    private static final int MAX_DIRECT_WRITES = 64;

    private final NodeId self;
    private final Keyspace keyspace;
    private final SortedMap<NodeId, Neighbor> neighbors;
    private final ReplacementCollector replacements;
    private final long gapNanos;

    private List<Neighbor> links = List.of();
    private boolean isTree;
    private boolean isSelfLeaving;

    /** Creates a router that shares the replicator's live map of neighbors. */
    DeltaRouter(
            NodeId self,
            Keyspace keyspace,
            SortedMap<NodeId, Neighbor> neighbors,
            ReplacementCollector replacements,
            CrdtSettings settings) {
        this.self = self;
        this.keyspace = keyspace;
        this.neighbors = neighbors;
        this.replacements = replacements;
        this.gapNanos = settings.retransmitAfter().toNanos();
    }

    List<Neighbor> links() {
        return links;
    }

    /** Returns whether this node passes on the changes that it receives. */
    boolean isRelaying() {
        return isTree;
    }

    /** Call it when the other members learn of it too, so that all derive the same tree. */
    void onSelfLeaving() {
        isSelfLeaving = true;
    }

    /** Chooses the links again, after a change of the members or of their state. */
    void updateLinks() {
        boolean wasTree = isTree;
        isTree = !CrdtAntiEntropy.isFewEnough(neighbors.size());
        List<NodeId> members = new ArrayList<>(neighbors.keySet());
        members.add(self);
        RelayTree tree = RelayTree.of(self, members, this::isDoubtful);
        for (Neighbor neighbor : neighbors.values()) {
            boolean isParent = neighbor.node.equals(tree.parent());
            boolean isLink = !isTree || isParent || tree.children().contains(neighbor.node);
            if (isLink && (isTree != wasTree || (isTree && !neighbor.isLink))) {
                neighbor.backlog.addAll(keyspace);
            }
            neighbor.isLink = isLink;
            neighbor.queue.setGap(!isTree || !isLink ? 0 : isParent ? gapNanos / UPWARD_BATCHES_PER_GAP : gapNanos);
        }
        links = neighbors.values().stream().filter(neighbor -> neighbor.isLink).toList();
    }

    private boolean isDoubtful(NodeId node) {
        Neighbor neighbor = neighbors.get(node);
        return neighbor == null ? isSelfLeaving : neighbor.isSuspected || neighbor.isUnreachable || neighbor.isLeaving;
    }

    /** Makes up for the changes that this node has received while it joined, and has not passed on. */
    void onJoined() {
        if (isTree) {
            links.forEach(link -> link.backlog.addAll(keyspace));
        }
    }

    /** Queues the dots for all links. */
    void route(int shard, CausalContext dots) {
        links.forEach(link -> link.queue.addPending(shard, dots));
    }

    /** Sends this node's latest writes to the neighbor past the tree and its gaps, because a caller waits for them. */
    void sendDirectly(Neighbor to) {
        for (int shard = 0; isTree && shard < Key.SHARDS; shard++) {
            sendDirectly(to, shard);
        }
    }

    /** Does the same for one shard. It omits writes whose records may be gone, because those would cause a sweep. */
    void sendDirectly(Neighbor to, int shard) {
        long last = keyspace.shard(shard).context().last(self.uid());
        if (isTree && last > 0) {
            CausalContext latest = CausalContext.of(self.uid(), Math.max(1, last - MAX_DIRECT_WRITES + 1), last);
            to.queue.addUnlessInFlight(shard, latest.subtract(replacements.retainedLongEnough(shard, latest)));
            to.queue.skipGap();
        }
    }
}
