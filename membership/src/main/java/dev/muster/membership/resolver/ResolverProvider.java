package dev.muster.membership.resolver;

import com.typesafe.config.Config;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionLogFormat;
import dev.muster.membership.downing.DirectConnections;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.nodelease.LeaseCodec;
import dev.muster.membership.pekko.ShutdownConnectionCloser;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.wire.ControlTransport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.DowningProvider;
import org.apache.pekko.cluster.sbr.SplitBrainResolverProvider;
import org.apache.pekko.coordination.lease.javadsl.Lease;
import org.apache.pekko.coordination.lease.javadsl.LeaseProvider;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/** Starts the {@link DowningActor} for Pekko. Configurations select this class by the name of its subclass. */
public abstract class ResolverProvider extends DowningProvider {
    static final String PROVIDER_KEY = "pekko.cluster.downing-provider-class";

    private static final Set<String> PROVIDER_CLASS_NAMES =
            Set.of("dev.muster.membership.lease.MusterDowning", "dev.muster.membership.internal.MusterDowning");

    private static final String TRANSPORT_NAME = "muster-downing";
    private static final List<String> ACTOR_PATH = List.of("system", "cluster", "core", "daemon", "downingProvider");
    private static final Duration SELF_TEST_TIMEOUT = Duration.ofSeconds(10);

    private final Logger log;
    private final ExtendedActorSystem system;
    private final DowningConfig config;
    private final Optional<DowningProvider> dryRunResolver;

    protected ResolverProvider(ActorSystem system, Logger log) {
        this.log = log;
        this.system = (ExtendedActorSystem) system;
        this.config = DowningConfig.of(system.settings().config());
        boolean isDryRun = system.settings().config().getBoolean(DowningConfig.DRY_RUN_KEY);
        this.dryRunResolver = isDryRun ? Optional.of(new SplitBrainResolverProvider(system)) : Optional.empty();
        ShutdownConnectionCloser.registerShutdownTask(this.system, SwimExtension.BLOCKING_DISPATCHER);
    }

    /** Returns whether {@code config} selects this class, under either of its names, as the downing provider. */
    static boolean isConfiguredProvider(Config config) {
        return PROVIDER_CLASS_NAMES.contains(config.getString(PROVIDER_KEY));
    }

    @Override
    public FiniteDuration downRemovalMargin() {
        return dryRunResolver
                .map(DowningProvider::downRemovalMargin)
                .orElseGet(() ->
                        FiniteDuration.create(RemovalMargin.read(system, config).toNanos(), TimeUnit.NANOSECONDS));
    }

    @Override
    public Option<Props> downingActorProps() {
        Lease externalLease = config.settings().strategy() instanceof LeaseMajority ? createExternalLease() : null;
        return Option.apply(SwimExtension.clusterActorProps(
                DowningActor.Command.class,
                DowningActor.FrameReceived::new,
                DowningActor.ClusterEventReceived::new,
                createBehavior(externalLease)));
    }

    private Behavior<DowningActor.Command> createBehavior(@Nullable Lease externalLease) {
        return Behaviors.setup(context -> {
            Cluster cluster = Cluster.get(system);
            SwimExtension swim = SwimExtension.get(system);
            DowningExtension extension = DowningExtension.get(system);
            extension.setActor(Adapter.toClassic(context.getSelf()));
            dryRunResolver
                    .map(provider -> provider.downingActorProps().get())
                    .ifPresent(resolverProps -> Adapter.actorOf(context, resolverProps, "pekko"));
            NodeId self = MembershipView.toNodeId(cluster.selfUniqueAddress());
            extension.fileLocks().acquire(self);
            system.registerOnTermination(() -> extension.fileLocks().release(self));
            boolean isDirect = DirectConnections.areDirect(system.settings().config());
            if (isDirect) {
                log.info(
                        "A refused connection counts as proof that a member's process has exited, because {} is on",
                        DirectConnections.SETTING);
            }
            DowningActor.Setup setup = new DowningActor.Setup(
                    self,
                    config.settings(),
                    new LeaseCodec(swim.clusterName()),
                    new ControlTransport(system, TRANSPORT_NAME, ACTOR_PATH),
                    cluster,
                    swim,
                    system.dispatchers().lookup(SwimExtension.PORT_DISPATCHER),
                    externalLease,
                    extension,
                    this::logAndPublishDecision,
                    isDirect,
                    dryRunResolver.isPresent());
            swim.addListener(output -> context.getSelf().tell(new DowningActor.SwimOutputReceived(output)));
            return DowningActor.create(setup);
        });
    }

    private void logAndPublishDecision(Decision decision) {
        log.info(
                "{} {} ({}): {}",
                dryRunResolver.isEmpty() ? "Downing" : "Would down",
                decision.victims(),
                decision.ground(),
                DecisionLogFormat.format(decision));
        DowningExtension.get(system).publishDecision(decision);
    }

    /**
     * Creates the lease for {@code lease-majority}. The implementation is first tested under a different lease name, so
     * that a misconfiguration fails at startup instead of during a partition.
     */
    private Lease createExternalLease() {
        Config settings = system.settings().config().getConfig(DowningConfig.ROOT + ".lease-majority");
        String implementation = settings.getString("implementation");
        String name =
                settings.getString("name").isEmpty() ? system.name() + "-muster-downing" : settings.getString("name");
        String owner = Cluster.get(system).selfAddress().hostPort();
        LeaseProvider leases = LeaseProvider.get(system);
        verifyAcquireAndRelease(
                leases.getLease(name + "-test-" + owner.replaceAll("[^a-zA-Z0-9]", "-"), implementation, owner));
        return leases.getLease(name, implementation, owner);
    }

    private static void verifyAcquireAndRelease(Lease lease) {
        try {
            boolean isAcquired =
                    lease.acquire().toCompletableFuture().get(SELF_TEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            boolean isReleased = isAcquired
                    && lease.release().toCompletableFuture().get(SELF_TEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            if (!isReleased) {
                throw new IllegalStateException("Startup test of the external lease failed: it could not be "
                        + (isAcquired ? "released" : "acquired")
                        + ". Check muster.downing.lease-majority and the lease service.");
            }
        } catch (ExecutionException | TimeoutException failure) {
            throw new IllegalStateException(
                    "Startup test of the external lease failed: " + failure
                            + ". Check muster.downing.lease-majority and the lease service.",
                    failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(
                    "Interrupted while testing the external lease of muster.downing.lease-majority", interrupted);
        }
    }
}
