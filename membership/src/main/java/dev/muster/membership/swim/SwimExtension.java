package dev.muster.membership.swim;

import com.typesafe.config.Config;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.MembershipHealth;
import dev.muster.membership.NodeId;
import dev.muster.membership.Subscription;
import dev.muster.membership.SwimMetrics;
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
import org.apache.pekko.cluster.ClusterActorRefProvider;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;

/**
 * The SWIM of one actor system. Every actor system has this extension; SWIM itself runs where the system is a node of a
 * cluster whose failure detector is {@link SwimFailureDetector}. Elsewhere the extension costs nothing and knows nothing.
 * Thread safe.
 */
public final class SwimExtension implements Extension {
    /** Gives each actor a thread of its own. */
    public static final String DISPATCHER = "muster.swim.dispatcher";

    public static final String FAILURE_DETECTOR_KEY = "pekko.cluster.failure-detector.implementation-class";
    public static final String BLOCKING_DISPATCHER = "muster.swim.blocking-dispatcher";
    public static final String PORT_DISPATCHER = "muster.swim.port-dispatcher";

    private static final String ACTOR_NAME = "muster-swim";
    private static final String CLUSTER_NAME_KEY = "muster.cluster-name";

    private final String clusterName;
    private final Optional<Running> running;

    /** What there is where SWIM runs. */
    private record Running(NodeId self, SwimView view, ControlTransport transport, ActorRef actor) {}

    SwimExtension(ExtendedActorSystem system) {
        Config config = system.settings().config();
        this.clusterName = clusterNameOf(system, config);
        this.running = isEnabled(system, config) ? Optional.of(start(system, config)) : Optional.empty();
    }

    /** The one of {@code system}. */
    public static SwimExtension get(ActorSystem system) {
        return SwimExtensionId.INSTANCE.get(system);
    }

    /** This node; empty where SWIM does not run. */
    public Optional<NodeId> self() {
        return running.map(Running::self);
    }

    /** The name whose nodes hear each other: {@code muster.cluster-name} where it is set, else the actor system's. */
    public String clusterName() {
        return clusterName;
    }

    /** The last levels, never older than about a protocol period. */
    public MembershipHealth health() {
        return running.map(swim -> swim.view().health()).orElse(MembershipHealth.UNKNOWN);
    }

    /** The counters of the machine, which are as old as {@link #health}, and of the transport. */
    public SwimMetrics metrics() {
        return running.map(swim -> {
                    SortedMap<String, Long> counts = new TreeMap<>(swim.view().counts());
                    counts.putAll(swim.transport().counters());
                    return new SwimMetrics(counts);
                })
                .orElse(SwimMetrics.NONE);
    }

    /**
     * Calls {@code listener} on SWIM's own thread: first with all that is known, as changes from nothing, then with each
     * change, in the order of the machine's outputs. It must not block. Where SWIM does not run it is never called.
     */
    public Subscription addListener(Consumer<SwimOutput> listener) {
        SwimActor.AddListener registration = new SwimActor.AddListener(listener);
        sendToActor(registration);
        return () -> sendToActor(new SwimActor.RemoveListener(registration));
    }

    /** Replaces the contact points: each is asked until a node is known there, and again when that is gone. */
    public void setContactPoints(Collection<ContactPoint> contacts) {
        sendToActor(new SwimActor.SetContactPoints(List.copyOf(contacts)));
    }

    /**
     * Makes {@code metadata} what this node says of itself to all.
     *
     * @throws IllegalArgumentException if it has more than {@link Metadata#MAX_BYTES} bytes
     */
    public void setMetadata(byte[] metadata) {
        sendToActor(new SwimActor.SetMetadata(new Metadata(0, metadata)));
    }

    /** {@code node} is being downed and can act no more: Pekko is told at once that it is unavailable. */
    public void markDowned(NodeId node) {
        running.ifPresent(swim -> swim.view().markDowned(node));
    }

    private void sendToActor(SwimActor.Command command) {
        running.ifPresent(swim -> swim.actor().tell(command, ActorRef.noSender()));
    }

    private static boolean isEnabled(ExtendedActorSystem system, Config config) {
        return system.provider() instanceof ClusterActorRefProvider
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
        RandomGenerator random = new SecureRandom(); // whoever could foresee a sequence could answer for another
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
        return new Running(self, view, transport, actor);
    }

    /** {@code behavior} on a thread of its own, told of the frames that others send it and of all events of the cluster. */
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

    /** A member tells the others and stops as if it was downed; a node that is no member only stops. */
    public static void stopNode(Cluster cluster) {
        ExtendedActorSystem system = cluster.system();
        if (system.isTerminating()) {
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

    /** Named in this module's {@code reference.conf}, so that every actor system makes its {@link SwimExtension} when it starts. */
    public static final class SwimExtensionId extends AbstractExtensionId<SwimExtension>
            implements ExtensionIdProvider {
        static final SwimExtensionId INSTANCE = new SwimExtensionId();

        /** Called by Pekko. */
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
