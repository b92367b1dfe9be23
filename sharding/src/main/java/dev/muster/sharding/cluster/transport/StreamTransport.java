package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.threads.EntityThreads;
import dev.muster.entities.foundation.threads.OnDemandTimer;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.NodeId;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/** Owns all outbound and inbound message streams of one node. Thread safe. */
public final class StreamTransport implements Extension {
    /**
     * The maximum number of nodes with open streams; messages to further nodes are dropped. It also bounds how many
     * removed nodes are remembered.
     */
    static final int MAX_NODES = 1000;

    /**
     * The dispatcher for streams and shard control messages. The default dispatcher is avoided because applications may
     * block its threads. A node runs Artery on this dispatcher too, so that passing a frame to it wakes no thread.
     */
    public static final String DISPATCHER = "muster.sharding.transport-dispatcher";

    private static final PerSystemExtensionId<StreamTransport> ID = new PerSystemExtensionId<>(StreamTransport::new);

    private final NodeEndpoint endpoint;
    private final Platform platform;
    private final NodeId self;
    private final ShardingStats counters;
    private final MemoryBudget budget;
    private final ProtocolRegistry protocols;
    private final ExecutionContextExecutor executor;
    private final Executor replyExecutor;
    private final ActorRef creditActor;
    private final OnDemandTimer tickTimer;
    private final AtomicLong lastSession = new AtomicLong();
    private final Map<NodeId, OutboundStreams> streams = new ConcurrentHashMap<>();
    /**
     * A copy-on-write set. It is replaced under this object's lock, which also guards changes to the map of streams.
     */
    private volatile Set<NodeId> removedNodes = Set.of();

    private volatile boolean isShuttingDown;
    private volatile @Nullable TransportHandler handler;
    private volatile List<ActorRef> inboundStreams = List.of();

    private StreamTransport(ExtendedActorSystem system) {
        this(
                system,
                new NodeEndpoint.Remoting(system),
                MemoryBudget.of(system),
                ProtocolRegistry.of(system),
                EntityThreads.of(system).executor());
    }

    /** Creates a transport that is not the extension of its actor system, which simulated nodes share. */
    public StreamTransport(
            ExtendedActorSystem system,
            NodeEndpoint endpoint,
            MemoryBudget budget,
            ProtocolRegistry protocols,
            Executor replyExecutor) {
        this.endpoint = endpoint;
        this.platform = Platform.of(system);
        this.self = endpoint.self();
        this.counters = ShardingStats.of(system);
        this.budget = budget;
        this.protocols = protocols;
        this.executor = system.dispatchers().lookup(DISPATCHER);
        this.replyExecutor = replyExecutor;
        this.creditActor = CreditActor.start(this);
        this.tickTimer = new OnDemandTimer(
                OnDemandTimer.delayed(system.scheduler(), SilenceDetector.TICK, executor),
                this::tickStreams,
                () -> streams.values().stream().anyMatch(OutboundStreams::needsTick));
    }

    /** Returns the transport of an actor system, which must have a remote address. */
    public static StreamTransport of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Starts the inbound streams. Must be called once, before anything is sent. */
    public void start(TransportHandler transportHandler) {
        handler = transportHandler;
        inboundStreams = IntStream.range(0, OutboundStreams.PER_NODE)
                .mapToObj(stream ->
                        InboundStreamActor.start(this, new InboundStreamActor.Binding(stream, transportHandler)))
                .toList();
    }

    public NodeId self() {
        return self;
    }

    /** Returns the streams to another node. If the node was removed, they are closed and send nothing. */
    public OutboundStreams streamsTo(NodeId node) {
        OutboundStreams nodeStreams = streams.get(node);
        return nodeStreams == null ? openStreams(node) : nodeStreams;
    }

    /**
     * Closes the streams to a removed node, and fails the asks that were sent to it. The result completes when the
     * handler has received the requests that were not sent.
     */
    public CompletableFuture<Void> onNodeRemoved(NodeId node) {
        OutboundStreams nodeStreams;
        synchronized (this) {
            Set<NodeId> updated = new LinkedHashSet<>(removedNodes);
            updated.add(node);
            if (updated.size() > MAX_NODES) {
                updated.remove(updated.iterator().next());
            }
            removedNodes = updated;
            nodeStreams = streams.remove(node);
        }
        inboundStreams.forEach(stream -> stream.tell(new InboundStreamActor.NodeRemoved(node), ActorRef.noSender()));
        return nodeStreams == null ? CompletableFuture.allOf() : nodeStreams.close();
    }

    /** Ignores all pauses from now on, because the paused tells would be lost with this node. */
    public void sendPausedTells() {
        isShuttingDown = true;
        armTicks();
    }

    private void tickStreams() {
        streams.values().forEach(OutboundStreams::tick);
    }

    /** Called when messages to or from a node were lost. */
    public void onMessagesLost(NodeId node) {
        OutboundStreams nodeStreams = streams.get(node);
        if (nodeStreams != null) {
            nodeStreams.onMessagesLost();
        }
    }

    void armTicks() {
        tickTimer.arm();
    }

    boolean isShuttingDown() {
        return isShuttingDown;
    }

    boolean isRemoved(NodeId node) {
        return removedNodes.contains(node);
    }

    void onCredit(StreamCredit credit) {
        OutboundStreams nodeStreams = streams.get(credit.from());
        if (nodeStreams == null || credit.toUid() != self.uid()) {
            counters.strayBatches.increment();
        } else {
            nodeStreams.onCredit(credit);
        }
    }

    void onCarriedCredit(StreamBatch batch, StreamBatch.Credit credit) {
        OutboundStreams nodeStreams = streams.get(batch.from());
        if (nodeStreams != null && batch.toUid() == self.uid()) {
            nodeStreams.onCarriedCredit(batch.stream(), credit);
            armTicks();
        }
    }

    /** Returns one of the streams to a node, or null if they are not open. */
    @Nullable
    OutboundStream findStream(NodeId node, int stream) {
        OutboundStreams nodeStreams = streams.get(node);
        return nodeStreams == null ? null : nodeStreams.streamAt(stream);
    }

    ActorRef inboundStreamOf(NodeId node, int stream) {
        return endpoint.actorOn(node, InboundStreamActor.nameOf(stream));
    }

    public NodeEndpoint endpoint() {
        return endpoint;
    }

    long nanoTime() {
        return platform.nanoTime();
    }

    ActorRef creditActor() {
        return creditActor;
    }

    public Executor executor() {
        return executor;
    }

    /** Returns the executor that completes asks. It is the entity pool, because the callers' callbacks may block. */
    Executor replyExecutor() {
        return replyExecutor;
    }

    ShardingStats counters() {
        return counters;
    }

    MemoryBudget budget() {
        return budget;
    }

    TransportHandler handler() {
        TransportHandler started = handler;
        if (started == null) {
            throw new IllegalStateException("The stream transport of this node has not been started");
        }
        return started;
    }

    ProtocolRegistry protocols() {
        return protocols;
    }

    private synchronized OutboundStreams openStreams(NodeId node) {
        if (removedNodes.contains(node) || streams.size() >= MAX_NODES) {
            OutboundStreams closed = new OutboundStreams(this, node, lastSession.incrementAndGet());
            CompletableFuture<Void> unused = closed.close();
            return closed;
        }
        return streams.computeIfAbsent(
                node, absent -> new OutboundStreams(this, absent, lastSession.incrementAndGet()));
    }
}
