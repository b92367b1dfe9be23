package dev.muster.membership.lease;

import com.typesafe.config.Config;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionText;
import dev.muster.membership.downing.DirectConnections;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.log.OneLineLogger;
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

/**
 * Muster's answer to a split brain, for any application on Pekko Cluster:
 *
 * <pre>{@code
 * pekko.cluster.downing-provider-class = "dev.muster.membership.lease.MusterDowning"
 * }</pre>
 *
 * <p>The settings are under {@code muster.downing}. Where what a node hosts does not ask {@code NodeLease} before it acts, the node
 * stops when it loses its lease, and Pekko leaves its place empty for {@code stop-within}. In a dry run Pekko's own resolver decides, and
 * Muster only says what it would have done.
 */
public class MusterDowning extends DowningProvider {
    private static final Logger log = OneLineLogger.of(MusterDowning.class);
    /** The setting of Pekko that names it. */
    static final String KEY = "pekko.cluster.downing-provider-class";

    private static final Set<String> NAMES =
            Set.of(MusterDowning.class.getName(), "dev.muster.membership.internal.MusterDowning");

    private static final String NAME = "muster-downing";
    private static final List<String> PATH = List.of("system", "cluster", "core", "daemon", "downingProvider");
    private static final Duration SELF_TEST_LIMIT = Duration.ofSeconds(10);

    private final ExtendedActorSystem system;
    private final DowningConfig config;
    private final Optional<DowningProvider> decider;

    /**
     * Called by Pekko.
     *
     * @throws IllegalArgumentException if a setting is not usable; names the key
     */
    public MusterDowning(ActorSystem system) {
        this.system = (ExtendedActorSystem) system;
        this.config = DowningConfig.of(system.settings().config());
        boolean isDryRun = system.settings().config().getBoolean(DowningConfig.DRY_RUN);
        this.decider = isDryRun ? Optional.of(new SplitBrainResolverProvider(system)) : Optional.empty();
        LastConnections.closeInTime(this.system);
    }

    /** Whether a configuration has Muster down members. */
    static boolean isNamedBy(Config config) {
        return NAMES.contains(config.getString(KEY));
    }

    @Override
    public FiniteDuration downRemovalMargin() {
        return decider.map(DowningProvider::downRemovalMargin)
                .orElseGet(() -> FiniteDuration.create(config.removalMargin().toNanos(), TimeUnit.NANOSECONDS));
    }

    @Override
    public Option<Props> downingActorProps() {
        Lease external = config.settings().strategy() instanceof LeaseMajority ? externalLease() : null;
        return Option.apply(SwimExtension.props(
                DowningActor.Command.class,
                DowningActor.Received::new,
                DowningActor.Followed::new,
                behavior(external)));
    }

    private Behavior<DowningActor.Command> behavior(@Nullable Lease external) {
        return Behaviors.setup(context -> {
            Cluster cluster = Cluster.get(system);
            SwimExtension swim = SwimExtension.get(system);
            DowningExtension extension = DowningExtension.get(system);
            extension.startedAs(Adapter.toClassic(context.getSelf()));
            decider.map(provider -> provider.downingActorProps().get())
                    .ifPresent(pekkos -> Adapter.actorOf(context, pekkos, "pekko"));
            NodeId self = MembershipView.nodeOf(cluster.selfUniqueAddress());
            RunLocks.hold(self);
            system.registerOnTermination(() -> RunLocks.release(self));
            boolean isDirect = DirectConnections.areGiven(system.settings().config());
            log.info(
                    isDirect
                            ? "A member whose port refuses connections counts as ended"
                            : "Something stands before the ports of the members, so one that refuses connections need not have ended");
            DowningActor.Setup setup = new DowningActor.Setup(
                    self,
                    config.settings(),
                    new DowningCodec(swim.clusterName()),
                    new ControlTransport(system, NAME, PATH),
                    cluster,
                    swim,
                    system.dispatchers().lookup(SwimExtension.PORT_DISPATCHER),
                    external,
                    extension,
                    this::tell,
                    isDirect,
                    decider.isPresent());
            swim.listen(output -> context.getSelf().tell(new DowningActor.Learned(output)));
            return DowningActor.create(setup);
        });
    }

    private void tell(Decision decision) {
        log.info(
                "{} {} ({}): {}",
                decider.isEmpty() ? "Downs" : "Would down",
                decision.victims(),
                decision.ground(),
                DecisionText.write(decision));
        DowningExtension.get(system).decided(decision);
    }

    /** The lease of the strategy, which is tried under another name first: in a split it is too late to find out that it fails. */
    private Lease externalLease() {
        Config settings = system.settings().config().getConfig(DowningConfig.ROOT + ".lease-majority");
        String implementation = settings.getString("implementation");
        String name =
                settings.getString("name").isEmpty() ? system.name() + "-muster-downing" : settings.getString("name");
        String owner = Cluster.get(system).selfAddress().hostPort();
        LeaseProvider leases = LeaseProvider.get(system);
        selfTest(leases.getLease(name + "-test-" + owner.replaceAll("[^a-zA-Z0-9]", "-"), implementation, owner));
        return leases.getLease(name, implementation, owner);
    }

    private static void selfTest(Lease lease) {
        try {
            boolean isAcquired =
                    lease.acquire().toCompletableFuture().get(SELF_TEST_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
            boolean isReleased = isAcquired
                    && lease.release().toCompletableFuture().get(SELF_TEST_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
            if (!isReleased) {
                throw new IllegalStateException("the lease of muster.downing.lease-majority can not be "
                        + (isAcquired ? "released" : "acquired"));
            }
        } catch (ExecutionException | TimeoutException failure) {
            throw new IllegalStateException(
                    "the lease of muster.downing.lease-majority does not work: " + failure, failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(
                    "interrupted while the lease of muster.downing.lease-majority was tried", interrupted);
        }
    }
}
