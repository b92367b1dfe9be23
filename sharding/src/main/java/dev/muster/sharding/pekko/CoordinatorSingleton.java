package dev.muster.sharding.pekko;

import com.typesafe.config.Config;
import dev.muster.membership.downing.LeaseCheckedScope;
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
import org.apache.pekko.cluster.sharding.internal.EventSourcedRememberEntitiesProvider;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesProvider;
import org.apache.pekko.cluster.singleton.ClusterSingletonManager;
import org.apache.pekko.cluster.singleton.ClusterSingletonManagerSettings;
import org.apache.pekko.pattern.BackoffOpts;
import org.apache.pekko.pattern.BackoffSupervisor;
import org.apache.pekko.pattern.Patterns;
import scala.Option;
import scala.jdk.javaapi.DurationConverters;

/**
 * Installs a {@link CoordinatorActor} at the actor path where regions look for their coordinator. Pekko has no setting
 * for this, but its sharding guardian does not create a singleton for an entity type that already has one.
 */
public final class CoordinatorSingleton {
    /** Empty on a node that has no store, and missing in a plain Pekko application. */
    private static final String JOURNAL_IDENTITY_KEY = "muster.journal-identity";

    private static final int MAX_BACKOFF_FACTOR = 5;
    private static final double JITTER = 0.2;

    private CoordinatorSingleton() {}

    /**
     * Starts the coordinator singleton of an entity type and then its region, and returns the region. Pekko's own
     * coordinator is used instead if the application has configured a sharding role or a different state store. The
     * caller must first check {@link CoordinatorSupport#isAvailable}.
     */
    public static ActorRef startWithRegion(
            Supplier<ActorRef> startRegion,
            ActorSystem system,
            String typeName,
            ClusterShardingSettings settings,
            BatchAllocationStrategy allocation,
            RegionNodes nodes) {
        if (settings.role().isDefined()
                || !settings.stateStoreMode().equals(ClusterShardingSettings.StateStoreModeDData())) {
            return startRegion.get();
        }
        ActorCell guardian = awaitGuardian(system);
        CompletableFuture<ActorRef> replicator = new CompletableFuture<>();
        int majorityMinCap =
                system.settings().config().getInt("pekko.cluster.sharding.distributed-data.majority-min-cap");
        Props coordinator = Props.create(
                CoordinatorActor.class,
                () -> LeaseCheckedScope.call(() -> new CoordinatorActor(
                        typeName,
                        settings,
                        allocation,
                        nodes,
                        replicator.join(),
                        majorityMinCap,
                        rememberedShards(system, typeName, settings, allocation))));
        guardian.attachChild(
                singletonProps(coordinator, settings)
                        .withDispatcher(guardian.props().dispatcher()),
                URLEncoder.encode(typeName, StandardCharsets.UTF_8) + "Coordinator",
                true);
        try {
            return startRegion.get();
        } finally {
            replicator.complete(guardian.getSingleChild("replicator")); // Pekko creates it with the first region.
        }
    }

    private static Option<RememberEntitiesProvider> rememberedShards(
            ActorSystem system, String typeName, ClusterShardingSettings settings, BatchAllocationStrategy allocation) {
        if (!settings.rememberEntities()) {
            return Option.empty();
        }
        return Option.apply(
                hasNoStore(system.settings().config())
                        ? new AllShardsRemembered(allocation.allShards())
                        : new RememberedShardsActor.Provider(
                                new EventSourcedRememberEntitiesProvider(typeName, settings).coordinatorStoreProps()));
    }

    public static boolean hasNoStore(Config config) {
        return config.hasPath(JOURNAL_IDENTITY_KEY)
                && config.getString(JOURNAL_IDENTITY_KEY).isEmpty();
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
        ClusterSingletonManagerSettings managerSettings =
                settings.coordinatorSingletonOverrideRole() ? singleton.withRole(settings.role()) : singleton;
        return Props.create(
                        ClusterSingletonManager.class,
                        () -> LeaseCheckedScope.call(() -> new ClusterSingletonManager(
                                supervised.withDeploy(Deploy.local()), terminate, managerSettings)))
                .withDeploy(Deploy.local());
    }

    /**
     * Returns Pekko's sharding guardian, which starts lazily. It can accept children once it has replied to a message.
     */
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
