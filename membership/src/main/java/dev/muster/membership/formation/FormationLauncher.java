package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth;
import dev.muster.membership.discovery.ContactPointDiscovery;
import dev.muster.membership.discovery.ContactPointSearch;
import dev.muster.membership.discovery.SelfAliasDiscovery;
import dev.muster.membership.discovery.StoreDiscovery;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.record.ClusterRecordClient;
import dev.muster.membership.record.Witness;
import dev.muster.membership.resolver.DowningConfig;
import dev.muster.membership.resolver.DowningExtension;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.membership.swim.SwimConfig;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.swim.SwimFailureDetector;
import dev.muster.membership.swim.SwimOutput;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.wire.ControlTransport;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.jspecify.annotations.Nullable;

/** Wires up the components of cluster formation and starts the {@link FormationActor}. */
public final class FormationLauncher {
    /** Other nodes address the actor by this name, which is the same in all releases. */
    private static final String ACTOR_NAME = "muster-formation";

    private FormationLauncher() {}

    /**
     * Starts formation in {@code system} and returns the status through which its progress can be observed.
     *
     * @param admission returns a stage that completes once this node may join through the given nodes
     * @param store the store that all nodes share, or null if there is none
     * @param maxListening limits the wait for the polls of a running cluster; zero for a node that has no seeds
     * @throws IllegalStateException if the system does not use the SWIM failure detector
     */
    public static FormationStatus start(
            ExtendedActorSystem system,
            FormationSettings settings,
            Function<List<NodeId>, CompletionStage<?>> admission,
            @Nullable SharedStore store,
            Duration maxListening) {
        SwimExtension swim = SwimExtension.get(system);
        NodeId self = swim.self()
                .orElseThrow(() -> new IllegalStateException(
                        SwimExtension.FAILURE_DETECTOR_KEY + " must be " + SwimFailureDetector.class.getName()
                                + ", because cluster formation finds other nodes through the SWIM failure detector"));
        Executor blockingExecutor = system.dispatchers().lookup(SwimExtension.BLOCKING_DISPATCHER);
        FormationStatus status = new FormationStatus(
                ApplicationCode.of(system).newExecutor("muster-formation-callback", "A callback on cluster formation"));
        Duration maxLeaseDuration = store == null ? null : maxLeaseDuration(system);
        if (settings.source() instanceof ContactSource.Store && maxLeaseDuration == null) {
            throw new IllegalArgumentException("discovery through the store needs the cluster record, which only the "
                    + "downing strategy keep-majority without a role keeps; use that strategy, or another method");
        }
        DowningExtension downing = DowningExtension.get(system);
        ClusterRecordClient recordClient = store == null || maxLeaseDuration == null
                ? null
                : new ClusterRecordClient(
                        store.witness(), self, downing.fileLocks(), blockingExecutor, NodeThreads.of(system));
        SelfAliasDiscovery aliasDiscovery = new SelfAliasDiscovery(
                settings.source() instanceof ContactSource.Store
                        ? createStoreDiscovery(self, store, swim, status)
                        : ContactSourceReader.createDiscovery(settings.source()),
                self.contactPoint(),
                SelfAliasDiscovery.readBindAddress(
                        self.contactPoint(), system.settings().config()));
        boolean isLeaseEnforced = downing.isLeaseRequired()
                && DowningConfig.of(system.settings().config()).settings().isLeaseEnforced();
        Duration listeningPeriod = SwimConfig.fromConfig(system.settings().config())
                .contactPollInterval()
                .plus(settings.attemptTimeout());
        FormationContext context = new FormationContext(
                self,
                System.nanoTime(),
                Instant.now().getEpochSecond(),
                settings,
                Collections.min(List.of(listeningPeriod, maxListening)),
                maxLeaseDuration,
                store == null ? 0 : store.id(),
                isLeaseEnforced,
                PlantedFaults.NONE);
        FormationActor.Dependencies dependencies = new FormationActor.Dependencies(
                self,
                new FormationProtocol(context, new SecureRandom()),
                settings,
                new FormationCodec(swim.clusterName()),
                new ControlTransport(system, ACTOR_NAME),
                swim,
                Cluster.get(system),
                downing,
                aliasDiscovery,
                new ContactPointSearch(self.contactPoint(), aliasDiscovery, swim::setContactPoints),
                blockingExecutor,
                admission,
                status,
                recordClient);
        system.systemActorOf(createProps(dependencies), ACTOR_NAME);
        return status;
    }

    /** Every node searches for the members in the cluster record, so this only has to find other starting nodes. */
    private static ContactPointDiscovery createStoreDiscovery(
            NodeId self, @Nullable SharedStore store, SwimExtension swim, FormationStatus status) {
        Witness startingNodes = store == null ? null : store.startingNodes();
        return startingNodes == null
                ? ContactPointDiscovery.fixed(new TreeSet<>(List.of(self.contactPoint())))
                : new StoreDiscovery(
                        self,
                        startingNodes,
                        status::isConfirmed,
                        node -> swim.health().peers().stream()
                                .anyMatch(peer ->
                                        peer.node().equals(node) && peer.liveness() == PeerHealth.Liveness.ALIVE),
                        System::nanoTime);
    }

    /**
     * Returns how long a member may keep acting after it loses contact with the others, or null if the lease quorum is
     * not based on the cluster record.
     */
    private static @Nullable Duration maxLeaseDuration(ExtendedActorSystem system) {
        if (!DowningExtension.get(system).isLeaseRequired()) {
            return null;
        }
        DowningSettings downing = DowningConfig.of(system.settings().config()).settings();
        return downing.usesClusterRecord() ? downing.lease().plus(downing.guard()) : null;
    }

    /** Completes the join of a node that waits for its start before it votes. Calling this again has no effect. */
    public static void reportStartFinished(ExtendedActorSystem system) {
        DowningExtension.get(system).reportStartFinished();
    }

    /** Returns whether this node's downing settings make it maintain the cluster record, if it has a store. */
    public static boolean usesClusterRecord(ExtendedActorSystem system) {
        return maxLeaseDuration(system) != null;
    }

    private static Props createProps(FormationActor.Dependencies dependencies) {
        Behavior<FormationActor.Command> behavior = Behaviors.setup(context -> {
            dependencies.swim().addListener(output -> {
                if (output instanceof SwimOutput.MemberChanged changed) {
                    context.getSelf().tell(new FormationActor.PeerUpdated(changed.after()));
                } else if (output instanceof SwimOutput.IsolationChanged changed) {
                    context.getSelf().tell(new FormationActor.IsolationChanged(changed.isolation()));
                }
            });
            dependencies
                    .swim()
                    .setEarlierReleaseListener(
                            node -> context.getSelf().tell(new FormationActor.EarlierReleaseHeard(node)));
            return FormationActor.create(dependencies);
        });
        return SwimExtension.clusterActorProps(
                FormationActor.Command.class,
                FormationActor.FrameReceived::new,
                FormationActor.ClusterEventReceived::new,
                behavior);
    }
}
