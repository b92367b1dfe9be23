package dev.muster.sharding.cluster.placement;

import dev.muster.membership.NodeId;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.Props;

/** A node's view of which hosts reach the store. Until {@link #start} is called, all are assumed to. Thread safe. */
public final class StoreAccess implements Extension {
    private static final PerSystemExtensionId<StoreAccess> ID = new PerSystemExtensionId<>(StoreAccess::new);

    private final ExtendedActorSystem system;
    private final StoreAccessTable table = new StoreAccessTable();

    private StoreAccess(ExtendedActorSystem system) {
        this.system = system;
    }

    public static StoreAccess of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /**
     * Starts exchanging reports with the other members. Neither function may block.
     *
     * @param storedTypes the entity types that this node hosts and that need the store
     * @param isStoreLost returns whether the store is unavailable to this node
     * @param probe sends a request to the store, and fails unless it is accepted within the store's timeout
     */
    public void start(List<String> storedTypes, BooleanSupplier isStoreLost, Supplier<CompletionStage<?>> probe) {
        system.systemActorOf(
                Props.create(
                        StoreAccessActor.class, () -> new StoreAccessActor(table, storedTypes, isStoreLost, probe)),
                StoreAccessActor.NAME);
    }

    /** Keeps shards away from this node until the stage completes, if another host can take them. Follows {@link #start}. */
    public void declineShardsUntil(CompletionStage<?> ready) {
        ActorSelection actor = system.actorSelection("/system/" + StoreAccessActor.NAME);
        actor.tell(StoreAccessActor.Condition.ADDED, ActorRef.noSender());
        CompletionStage<?> unused =
                ready.thenRun(() -> actor.tell(StoreAccessActor.Condition.MET, ActorRef.noSender()));
    }

    /** Returns those hosts of an entity type that have not reported losing the store. */
    public List<Address> retainHostsWithStore(String typeName, Collection<Address> hosts) {
        List<String> blocked = table.blockedHosts(typeName, System.nanoTime());
        return hosts.stream()
                .filter(host -> !blocked.contains(ConsistentHashAllocation.hostAndPort(host)))
                .toList();
    }

    /** Returns whether a host has reported that it cannot serve an entity type. */
    public boolean hasLostStore(String typeName, NodeId host) {
        return table.blockedHosts(typeName, System.nanoTime()).contains(host.address());
    }

    StoreAccessTable table() {
        return table;
    }
}
