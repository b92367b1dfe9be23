package dev.muster.membership.discovery;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.record.Witness;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Lets starting nodes find each other through the store, if a cluster needs more than one of them. Members are found
 * through the cluster record instead.
 *
 * <p>The starting nodes are the voters of a second record, which has no say in which cluster runs. A node adds itself,
 * and removes itself once it is a member. It also removes any node that it has not reached for {@link #EXPIRY}, which
 * adds itself again if it is alive.
 */
public final class StoreDiscovery implements ContactPointDiscovery {
    static final Duration EXPIRY = Duration.ofSeconds(15);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final NodeId self;
    private final Witness startingNodes;
    private final BooleanSupplier isMember;
    private final Predicate<NodeId> isLive;
    private final LongSupplier clockNanos;
    private final Map<NodeId, Long> unreachedSinceNanos = new HashMap<>();
    private boolean isFinished;

    /**
     * Creates the discovery.
     *
     * @param isMember returns whether this node is a member of a confirmed cluster
     * @param isLive tests whether the failure detector reaches a node
     */
    public StoreDiscovery(
            NodeId self,
            Witness startingNodes,
            BooleanSupplier isMember,
            Predicate<NodeId> isLive,
            LongSupplier clockNanos) {
        this.self = self;
        this.startingNodes = startingNodes;
        this.isMember = isMember;
        this.isLive = isLive;
        this.clockNanos = clockNanos;
    }

    @Override
    public LookupResult lookup() throws IOException {
        SortedSet<ContactPoint> contacts = new TreeSet<>(List.of(self.contactPoint()));
        if (!isFinished) {
            updateList().forEach(node -> contacts.add(node.contactPoint()));
        }
        return new LookupResult(contacts, List.of());
    }

    /** A write that loses the compare-and-set is repeated by the next lookup. */
    private SortedSet<NodeId> updateList() throws IOException {
        ClusterRecord stored = await(startingNodes.read());
        long nowNanos = clockNanos.getAsLong();
        SortedSet<NodeId> nodes = new TreeSet<>(stored.voters());
        unreachedSinceNanos.keySet().removeIf(node -> !nodes.contains(node) || isLive.test(node));
        nodes.removeIf(node -> node.equals(self)
                || nowNanos - unreachedSinceNanos.computeIfAbsent(node, unused -> nowNanos) >= EXPIRY.toNanos());
        boolean isStarting = !isMember.getAsBoolean();
        if (isStarting && nodes.size() < ClusterRecord.MOST_VOTERS) {
            nodes.add(self);
        }
        if (!nodes.equals(stored.voters()) && !stored.equals(ClusterRecord.UNKEPT)) {
            stored = await(startingNodes.replace(RecordFlags.clear(stored.next(0, nodes, List.of()))));
        }
        isFinished = !isStarting && !stored.voters().contains(self);
        return stored.voters();
    }

    private static ClusterRecord await(CompletionStage<ClusterRecord> request) throws IOException {
        try {
            return request.toCompletableFuture().get(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("cannot list the starting nodes in the store; check that it is reachable", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the lookup in the store was interrupted", e);
        }
    }
}
