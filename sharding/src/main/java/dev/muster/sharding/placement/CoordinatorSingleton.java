package dev.muster.sharding.placement;

import java.lang.reflect.Method;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.Version;
import org.apache.pekko.actor.ActorCell;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Deploy;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.RepointableActorRef;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$Terminate$;
import org.apache.pekko.cluster.singleton.ClusterSingletonManager;
import org.apache.pekko.cluster.singleton.ClusterSingletonManagerSettings;
import org.apache.pekko.pattern.BackoffOpts;
import org.apache.pekko.pattern.BackoffSupervisor;
import org.apache.pekko.pattern.Patterns;
import scala.jdk.javaapi.DurationConverters;

/**
 * Puts a {@link CoordinatorActor} where regions look for their coordinator. Pekko has no setting for that, but its guardian makes no singleton for an
 * entity type that has one already.
 */
public final class CoordinatorSingleton {
    /** The releases whose coordinator ours is written for. */
    private static final String SUPPORTED_PEKKO_VERSION_PREFIX = "1.7.";

    private static final int MAX_BACKOFF_FACTOR = 5;
    private static final double JITTER = 0.2;

    private CoordinatorSingleton() {}

    /**
     * Starts the singleton of an entity type, then its region, and returns that. Pekko's own coordinator serves with another release of Pekko, and where
     * the application has given Pekko's sharding a role or another store.
     */
    public static ActorRef startWithRegion(
            Supplier<ActorRef> startRegion,
            ActorSystem system,
            String typeName,
            ClusterShardingSettings settings,
            ConsistentHashAllocation allocation) {
        if (!Version.current().startsWith(SUPPORTED_PEKKO_VERSION_PREFIX)
                || settings.role().isDefined()
                || !settings.stateStoreMode().equals(ClusterShardingSettings.StateStoreModeDData())) {
            return startRegion.get();
        }
        ActorCell guardian = awaitGuardian(system);
        CompletableFuture<ActorRef> replicator = new CompletableFuture<>();
        int majorityMinCap =
                system.settings().config().getInt("pekko.cluster.sharding.distributed-data.majority-min-cap");
        Props coordinator = Props.create(
                CoordinatorActor.class,
                () -> new CoordinatorActor(typeName, settings, allocation, replicator.join(), majorityMinCap));
        guardian.attachChild(
                singletonProps(coordinator, settings)
                        .withDispatcher(guardian.props().dispatcher()),
                URLEncoder.encode(typeName, StandardCharsets.UTF_8) + "Coordinator",
                true);
        try {
            return startRegion.get();
        } finally {
            replicator.complete(guardian.getSingleChild("replicator")); // comes with the first region
        }
    }

    private static Props singletonProps(Props coordinator, ClusterShardingSettings settings) {
        Object terminate = ShardCoordinator$Internal$Terminate$.MODULE$;
        Duration backoff = DurationConverters.toJava(settings.tuningParameters().coordinatorFailureBackoff());
        Props supervised = BackoffSupervisor.props(BackoffOpts.onStop(
                        coordinator.withDeploy(Deploy.local()),
                        "coordinator",
                        backoff,
                        backoff.multipliedBy(MAX_BACKOFF_FACTOR),
                        JITTER)
                .withFinalStopMessage(terminate::equals));
        ClusterSingletonManagerSettings singleton =
                settings.coordinatorSingletonSettings().withSingletonName("singleton");
        return ClusterSingletonManager.props(
                supervised.withDeploy(Deploy.local()),
                terminate,
                settings.coordinatorSingletonOverrideRole() ? singleton.withRole(settings.role()) : singleton);
    }

    /** Pekko starts it on first use; it can have children once it answers. */
    private static ActorCell awaitGuardian(ActorSystem system) {
        try {
            Method accessor = ClusterSharding.class.getDeclaredMethod("guardian");
            accessor.setAccessible(true);
            RepointableActorRef guardian = (RepointableActorRef) accessor.invoke(ClusterSharding.get(system));
            Duration timeout = DurationConverters.toJava(
                    system.settings().CreationTimeout().duration());
            Patterns.ask(guardian, new Identify(0), timeout)
                    .toCompletableFuture()
                    .join();
            // Unlike underlying(), this is set before the first message is handled.
            return (ActorCell) guardian.lookup();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "Failed to access the cluster sharding guardian of Pekko " + Version.current(), e);
        }
    }
}
