package dev.muster.sharding.cluster.routing;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Remember;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.cluster.placement.TypeRoles;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.slf4j.Logger;

/**
 * Lets this node coordinate the entity types that only other members host. Pekko runs every type's coordinator on the
 * oldest member, whose release may not have the type. This actor therefore starts a Pekko region for each such type;
 * the region never receives a shard.
 */
final class UnhostedTypesActor extends AbstractActor {
    private static final Logger LOG = OneLineLogger.of(UnhostedTypesActor.class);

    private final ShardingNode node;
    private final ShardingSettings settings;

    private UnhostedTypesActor(ShardingNode node, ShardingSettings settings) {
        this.node = node;
        this.settings = settings;
    }

    /**
     * Must be called after the node has started its own entity types. Starting a region blocks, so the actor runs on a
     * separate dispatcher.
     */
    static void start(ShardingNode node, ShardingSettings settings) {
        Props props = Props.create(UnhostedTypesActor.class, () -> new UnhostedTypesActor(node, settings))
                .withDispatcher("muster.sharding.anchor-dispatcher");
        node.system().systemActorOf(props, "muster-other-types");
    }

    @Override
    public void preStart() {
        Cluster.get(getContext().getSystem())
                .subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), MemberEvent.class);
    }

    @Override
    public void postStop() {
        Cluster.get(getContext().getSystem()).unsubscribe(getSelf());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(
                        MemberEvent.class,
                        event -> TypeRoles.parse(event.member().getRoles()).forEach(this::startRegionIfAbsent))
                .build();
    }

    private void startRegionIfAbsent(String typeName, Remember remember) {
        if (node.handOffCoordinator(typeName).isEmpty()) {
            ActorRef pekkoRegion = PekkoSharding.start(node, typeName, remember, Props.empty(), settings);
            EntityRegion callOnly = node.gateway(typeName);
            if (callOnly != null) {
                callOnly.attachPekkoRegion(pekkoRegion);
            }
            LOG.info("[{}] is hosted only by other members; this node can still coordinate its shards", typeName);
        }
    }
}
