package dev.muster.membership.swim;

import com.typesafe.config.Config;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.MembershipHealth;
import dev.muster.membership.NodeId;
import dev.muster.membership.Subscription;
import dev.muster.membership.SwimMetrics;
import dev.muster.membership.connection.ConnectionMonitor;
import dev.muster.membership.pekko.ClusterInternals;
import dev.muster.membership.pekko.ClusterPacer;
import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.SwimFailureDetector.SwimAccess;
import dev.muster.membership.wire.ControlFrame;
import dev.muster.membership.wire.ControlTransport;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionId;
import org.apache.pekko.actor.ExtensionIdProvider;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;

/**
 * The Pekko extension that runs SWIM for an actor system.
 *
 * <p>The extension is loaded in every actor system, but it starts SWIM only if the system uses the cluster provider
 * with {@link SwimFailureDetector} as its failure detector. Otherwise it uses no resources, ignores commands and
 * returns empty results. Thread safe.
 */
public final class SwimExtension implements Extension {
    /**
     * A pinned dispatcher, which gives each membership actor its own thread so that blocking user code cannot delay
     * probes.
     */
    public static final String DISPATCHER = "muster.swim.dispatcher";

    public static final String FAILURE_DETECTOR_KEY = "pekko.cluster.failure-detector.implementation-class";
    public static final String BLOCKING_DISPATCHER = "muster.swim.blocking-dispatcher";
    public static final String PORT_DISPATCHER = "muster.swim.port-dispatcher";

    private static final String ACTOR_NAME = "muster-swim";
    private static final String CLUSTER_NAME_KEY = "muster.cluster-name";

    private final String clusterName;
    private final Optional<Running> running;

    /** The components that exist only if SWIM is enabled. */
    private record Running(
            NodeId self, SwimView view, ControlTransport transport, ConnectionMonitor connections, ActorRef actor) {}

    SwimExtension(ExtendedActorSystem system) {
        Config config = system.settings().config();
        this.clusterName = clusterNameOf(system, config);
        this.running = isEnabled(system, config) ? Optional.of(start(system, config)) : Optional.empty();
    }

    /** Returns the extension of {@code system}. */
    public static SwimExtension get(ActorSystem system) {
        return SwimExtensionId.INSTANCE.get(system);
    }

    /** Returns the id of the local node, or empty if SWIM is not enabled. */
    public Optional<NodeId> self() {
        return running.map(Running::self);
    }

    /**
     * Returns {@code muster.cluster-name}, or the name of the actor system if that is not set. Frames from nodes with
     * another cluster name are dropped.
     */
    public String clusterName() {
        return clusterName;
    }

    /** Returns the latest health snapshot, which is about one protocol period old at most. */
    public MembershipHealth health() {
        return running.map(swim -> swim.view().health()).orElse(MembershipHealth.UNKNOWN);
    }

    /**
     * Returns the {@linkplain Swim#suspicionThreshold threshold} of the levels in {@link #health}, or 0 without SWIM.
     */
    public double suspicionThreshold() {
        return running.map(swim -> swim.view().suspicionThreshold).orElse(0.0);
    }

    /** Returns the latest entries of the {@link ProbeLog}. The first call returns none, and starts the recording. */
    public List<ProbeLog.Entry> readProbes() {
        return running.map(swim -> swim.view().probeLog.read(System.nanoTime())).orElse(List.of());
    }

    /**
     * Returns the counters of the state machine, which are published together with {@link #health}, and those of the
     * transport.
     */
    public SwimMetrics metrics() {
        return running.map(swim -> {
                    SortedMap<String, Long> counts = new TreeMap<>(swim.view().counts());
                    counts.putAll(swim.transport().counters());
                    counts.putAll(swim.connections().counters());
                    return new SwimMetrics(counts);
                })
                .orElse(SwimMetrics.NONE);
    }

    /**
     * Registers a listener for the state machine's events. It first receives the current state, with every member
     * reported as new, and then each change in order.
     *
     * <p>The listener runs on the SWIM actor's thread and must not block. It is never called if SWIM is not enabled.
     */
    public Subscription addListener(Consumer<SwimOutput> listener) {
        SwimActor.AddListener registration = new SwimActor.AddListener(listener);
        sendToActor(registration);
        return () -> sendToActor(new SwimActor.RemoveListener(registration));
    }

    /** Sets the listener for the senders of frames of an earlier release. It runs on the SWIM actor's thread. */
    public void setEarlierReleaseListener(Consumer<NodeId> listener) {
        running.ifPresent(swim -> swim.view().earlierReleaseListener = listener);
    }

    /** Replaces the contact points. Each one is pinged whenever no reachable node is known at its address. */
    public void setContactPoints(Collection<ContactPoint> contacts) {
        sendToActor(new SwimActor.SetContactPoints(List.copyOf(contacts)));
    }

    /** Replaces the metadata, and the test for {@link Swim#ignoreStrangers}, which runs on the SWIM actor's thread. */
    public void setMetadata(byte[] metadata, Predicate<MemberState> isStranger) {
        sendToActor(new SwimActor.SetMetadata(new Metadata(0, metadata), isStranger));
    }

    /**
     * Makes the failure detector report {@code node} as unavailable immediately. Call this when the node is being
     * downed and can no longer act.
     */
    public void markDowned(NodeId node) {
        running.ifPresent(swim -> swim.view().markDowned(node));
    }

    private void sendToActor(SwimActor.Command command) {
        running.ifPresent(swim -> swim.actor().tell(command, ActorRef.noSender()));
    }

    private static boolean isEnabled(ExtendedActorSystem system, Config config) {
        return ClusterInternals.hasClusterProvider(system)
                && SwimFailureDetector.CLASS_NAMES.contains(config.getString(FAILURE_DETECTOR_KEY));
    }

    private static String clusterNameOf(ExtendedActorSystem system, Config config) {
        String configured = config.hasPath(CLUSTER_NAME_KEY) ? config.getString(CLUSTER_NAME_KEY) : "";
        return configured.isEmpty() ? system.name() : configured;
    }

    private Running start(ExtendedActorSystem system, Config config) {
        SwimConfig settings = SwimConfig.fromConfig(config);
        Cluster cluster = Cluster.get(system);
        NodeId self = MembershipView.toNodeId(cluster.selfUniqueAddress());
        SwimView view = new SwimView();
        ControlTransport transport = new ControlTransport(system, ACTOR_NAME);
        // Predictable sequence numbers would let a node forge another node's acks.
        RandomGenerator random = new SecureRandom();
        Swim swim = new Swim(self, system.startTime(), settings.swim(), random, System.nanoTime());
        SwimActor.Setup setup = new SwimActor.Setup(
                swim,
                settings.swim().probe().interval().toNanos(),
                new PacketCodec(clusterName),
                transport,
                view,
                System::nanoTime,
                () -> stopNode(cluster));
        ActorRef actor = system.systemActorOf(
                clusterActorProps(
                        SwimActor.Command.class,
                        SwimActor.FrameReceived::new,
                        SwimActor.ClusterEventReceived::new,
                        SwimActor.create(setup)),
                ACTOR_NAME);
        new SwimAccess(view, settings.linkFailedAfter()).register(system.eventStream());
        system.registerOnTermination(() -> SwimAccess.unregister(system.eventStream()));
        ClusterPacer.startIfNeeded(
                cluster,
                new ClusterPacer.SwimSignals(
                        node -> view.conditionOf(MembershipView.toNodeId(node)), view::setChangeListener));
        ConnectionMonitor connections = ConnectionMonitor.of(system);
        connections.start(config.getDuration(
                "muster.downing." + SwimConfig.readProfileName(config, "muster.downing") + ".lease"));
        return new Running(self, view, transport, connections, actor);
    }

    /**
     * Returns the props of an actor that runs {@code behavior} on its own thread and receives control frames from other
     * nodes and all Pekko cluster events.
     */
    public static <C> Props clusterActorProps(
            Class<C> commandClass,
            Function<ControlFrame, C> wrapFrame,
            Function<ClusterDomainEvent, C> wrapClusterEvent,
            Behavior<C> behavior) {
        Behavior<C> subscribing = Behaviors.setup(context -> {
            ActorRef subscriber =
                    Adapter.toClassic(context.messageAdapter(ClusterDomainEvent.class, wrapClusterEvent::apply));
            Cluster.get(context.getSystem())
                    .subscribe(subscriber, ClusterEvent.initialStateAsEvents(), ClusterDomainEvent.class);
            return behavior;
        });
        return Adapter.props(
                () -> ControlTransport.acceptingFrames(commandClass, subscribing, wrapFrame),
                DispatcherSelector.fromConfig(DISPATCHER));
    }

    /**
     * Shuts down the local node. A cluster member downs itself, which notifies the other members, and any other node
     * runs coordinated shutdown directly.
     */
    public static void stopNode(Cluster cluster) {
        ExtendedActorSystem system = cluster.system();
        if (ClusterInternals.isTerminating(system)) {
            return;
        }
        boolean isMember = false;
        for (org.apache.pekko.cluster.Member member : cluster.state().getMembers()) {
            isMember = isMember || member.uniqueAddress().equals(cluster.selfUniqueAddress());
        }
        if (isMember && !cluster.isTerminated()) {
            cluster.down(cluster.selfAddress());
        } else {
            CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.clusterDowningReason());
        }
    }

    /**
     * The id of {@link SwimExtension}. This module's {@code reference.conf} lists it under
     * {@code pekko.library-extensions}, so every actor system loads the extension at startup. Applications do not need
     * to use it.
     */
    public static final class SwimExtensionId extends AbstractExtensionId<SwimExtension>
            implements ExtensionIdProvider {
        static final SwimExtensionId INSTANCE = new SwimExtensionId();

        /** Creates the id. Pekko calls this constructor by reflection. */
        public SwimExtensionId() {}

        @Override
        public ExtensionId<SwimExtension> lookup() {
            return INSTANCE;
        }

        @Override
        public SwimExtension createExtension(ExtendedActorSystem system) {
            return new SwimExtension(system);
        }
    }
}
