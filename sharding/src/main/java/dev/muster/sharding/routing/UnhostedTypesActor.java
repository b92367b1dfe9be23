package dev.muster.sharding.routing;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Remember;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.placement.TypeRoles;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.slf4j.Logger;

/**
 * Lets this node coordinate the entity types that only others host: Pekko runs the coordinator of every type on the oldest member, which may be of
 * a release without the type. So Pekko's region of such a type is started here, too, and never gets a shard.
 */
final class UnhostedTypesActor extends AbstractActor {
    private static final Logger LOG = OneLineLogger.of(UnhostedTypesActor.class);

    private final ShardingNode node;
    private final ShardingSettings settings;

    private UnhostedTypesActor(ShardingNode node, ShardingSettings settings) {
        this.node = node;
        this.settings = settings;
    }

    /** For a node that has started its own types. Waits for Pekko at each type, so it keeps off the threads that others need. */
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
            PekkoSharding.start(node, typeName, remember, Props.empty(), settings);
            LOG.info("[{}] is hosted only by other members; this node can still coordinate its shards", typeName);
        }
    }
}
