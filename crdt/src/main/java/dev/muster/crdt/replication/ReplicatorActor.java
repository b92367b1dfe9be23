package dev.muster.crdt.replication;

import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Level;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.durable.DurableLogClient;
import dev.muster.crdt.durable.LogCommit;
import dev.muster.crdt.durable.LogTask;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorIdentity;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;

/**
 * The actor that drives {@link Replicator}. It passes frames, membership events and timer ticks to the state machine,
 * and sends the resulting messages. There is one per node, at the same path on every node, so no lookup service is
 * needed.
 *
 * <p>The actor ticks once per flush interval while it has work. After two digest intervals without any, it rests and
 * ticks only often enough for summaries and garbage collection. A local write, a request, a membership event or any
 * message other than a routine summary ends the rest at once. With many members, only requests do: data is relayed as it
 * arrives or when the {@link DeltaRouter} allows, and a local write or a membership event keeps the actor awake for a few flush intervals.
 */
public final class ReplicatorActor extends AbstractBehavior<ReplicatorActor.Command> implements LogTask.Handler {
    /** The actor's name under the system guardian. */
    public static final String NAME = "muster-crdt";

    /** How long a closing node waits for acknowledgments. */
    public static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration IDENTIFY_TIMEOUT = Duration.ofSeconds(5);

    /** How many callbacks of callers may block at once before further replies have to wait. */
    private static final int MAX_CALLBACK_THREADS = 1024;

    /** Longer than the garbage collector waits for a stable membership. */
    private static final int DIGEST_INTERVALS_BEFORE_REST = 2;

    private static final int FLUSH_INTERVALS_BEFORE_REST = 3;

    /** A summary's random delay is as long as one such tick. */
    private static final int RESTING_TICKS_PER_DIGEST_INTERVAL = 4;

    private final NodeId self;
    private final CrdtStore store;

    private final ReplicationStats stats;
    private final TimerScheduler<Command> timers;
    private final CompletableFuture<Done> stopped;
    private final Replicator replicator;
    private final Map<NodeId, ActorRef<Command>> remoteReplicators = new HashMap<>();
    private final Set<NodeId> identified = new HashSet<>();
    private final Map<Long, NodeId> membersByUid = new HashMap<>();

    private final PendingPromises promises;
    private final Dependencies dependencies;
    private final CrdtSettings settings;

    private KnownMembers knownMembers = KnownMembers.EMPTY;
    private long lastTickEndNanos = System.nanoTime();
    private long awakeUntilNanos = lastTickEndNanos;
    private boolean isResting;
    private boolean isClosing;
    private boolean isDowned;

    /**
     * The actor's collaborators, other than the store.
     *
     * @param log the client of the durable log, or null if this node has no durable keys
     */
    public record Dependencies(
            MembershipObserver presence,
            MemberRoles roles,
            @Nullable DurableLogClient log) {}

    /** A message that the actor accepts. */
    public sealed interface Command
            permits Envelope,
                    MalformedFrame,
                    MembershipChanged,
                    PeerIdentified,
                    LogTaskFinished,
                    Flush,
                    Read,
                    CatchUpWithToken,
                    CatchUpWithMembers,
                    Transfer,
                    Stopping,
                    Take,
                    UndoTake,
                    Close,
                    CloseTimeout,
                    Tick {}

    /**
     * Reports a received frame that could not be decoded.
     *
     * @param reason a description of the decoding error
     */
    record MalformedFrame(String reason) implements Command {}

    /** Reports that a member joined, left or changed its status. */
    public record MembershipChanged(MembershipEvent event) implements Command {}

    /** The exact reference to another node's replicator, which is empty if the lookup failed or timed out. */
    private record PeerIdentified(NodeId node, Optional<org.apache.pekko.actor.ActorRef> actor) implements Command {}

    /** Reports that a log task has finished, with a callback that passes its result to the replicator. */
    private record LogTaskFinished(Consumer<Replicator> resultHandler) implements Command {}

    /** Completes the promise once enough members have received this node's writes. */
    public record Flush(Level level, Duration timeout, CompletableFuture<Void> promise) implements Command {}

    /** Completes the promise once this node has all writes to the shard that enough members have observed. */
    public record Read(int shard, Level level, Duration timeout, CompletableFuture<Void> promise) implements Command {}

    /** Takes an amount from a bounded counter, and completes the promise with whether that succeeded. */
    public record Take(Key key, long amount, Duration timeout, CompletableFuture<Boolean> promise) implements Command {}

    /** Returns a taken amount to a bounded counter, because the caller's future had already been completed. */
    public record UndoTake(Key key, long amount) implements Command {}

    /** Completes the promise once this node has all writes that the token covers. */
    public record CatchUpWithToken(SessionToken token, Duration timeout, CompletableFuture<Void> promise)
            implements Command {}

    /** Completes the promise once this node has all writes that enough members have. */
    public record CatchUpWithMembers(Level level, Duration timeout, CompletableFuture<Void> promise)
            implements Command {}

    /** Completes the promise once the data has moved between this node and its peers. */
    public record Transfer(DataTransfers.Goal goal, Duration timeout, CompletableFuture<Void> promise)
            implements Command {}

    /** Reports that the node has begun to shut down. */
    public enum Stopping implements Command {
        /** It leaves the cluster, and is closed later. */
        LEAVING,
        /** The other members ignore it, so the actor stops at once. */
        DOWNED
    }

    /** Sends the remaining writes, and stops the actor once they are acknowledged or the timeout has passed. */
    public record Close(Duration timeout) implements Command {}

    private enum CloseTimeout implements Command {
        INSTANCE
    }

    private enum Tick implements Command {
        INSTANCE,
        HELD_CHANGES_DUE
    }

    private ReplicatorActor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            CompletableFuture<Done> stopped,
            NodeId self,
            CrdtStore store,
            Dependencies dependencies,
            ReplicationStats stats,
            CrdtSettings settings) {
        super(context);
        this.timers = timers;
        this.stopped = stopped;
        this.self = self;
        this.store = store;
        this.dependencies = dependencies;
        this.stats = stats;
        this.settings = settings;
        // Not one of Pekko's dispatchers, because callbacks may block and applications may exhaust those dispatchers.
        NodeThreads threads = NodeThreads.of(context.getSystem());
        this.promises =
                new PendingPromises(threads.newElasticPool(threads.named("muster-crdt-answers"), MAX_CALLBACK_THREADS));
        this.replicator = new Replicator(self, store, settings, new SplittableRandom(self.uid()));
        recordWork();
    }

    /**
     * Creates the actor's initial behavior.
     *
     * @param stopped a future that is completed when the actor has stopped
     */
    public static Behavior<Command> create(
            NodeId self,
            CrdtStore store,
            Dependencies dependencies,
            ReplicationStats stats,
            CrdtSettings settings,
            CompletableFuture<Done> stopped) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(Tick.INSTANCE, settings.flushInterval());
            return new ReplicatorActor(context, timers, stopped, self, store, dependencies, stats, settings);
        }));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Tick.class, tick -> onTimer())
                .onMessage(Envelope.class, this::onEnvelope)
                .onMessage(MembershipChanged.class, membershipChanged -> onMembershipEvent(membershipChanged.event()))
                .onMessage(MalformedFrame.class, this::onMalformedFrame)
                .onMessage(PeerIdentified.class, this::onPeerIdentified)
                .onMessage(LogTaskFinished.class, this::onLogTaskFinished)
                .onMessage(Flush.class, this::onFlush)
                .onMessage(Read.class, this::onRead)
                .onMessage(Take.class, this::onTake)
                .onMessage(UndoTake.class, this::onUndoTake)
                .onMessage(CatchUpWithToken.class, this::onCatchUpWithToken)
                .onMessage(CatchUpWithMembers.class, this::onCatchUpWithMembers)
                .onMessage(Transfer.class, this::onTransfer)
                .onMessage(Stopping.class, this::onStopping)
                .onMessage(Close.class, close -> onClose(close.timeout()))
                .onMessage(CloseTimeout.class, closeTimeout -> Behaviors.stopped())
                .onSignal(PostStop.class, signal -> onPostStop())
                .build();
    }

    /**
     * Returns the behavior between {@link Close} and termination. New local writes are no longer replicated, except for
     * undone takes.
     */
    private Receive<Command> closingBehavior() {
        return newReceiveBuilder()
                .onMessage(Tick.class, tick -> stopIfDrained(runReplicatorTick()))
                .onMessage(LogTaskFinished.class, ended -> stopIfDrained(onLogTaskFinished(ended)))
                .onMessage(Envelope.class, envelope -> stopIfDrained(onEnvelope(envelope)))
                .onMessage(
                        MembershipChanged.class,
                        membershipChanged -> stopIfDrained(onMembershipEvent(membershipChanged.event())))
                .onMessage(MalformedFrame.class, this::onMalformedFrame)
                .onMessage(PeerIdentified.class, this::onPeerIdentified)
                .onMessage(UndoTake.class, this::onUndoTake)
                .onMessage(Close.class, close -> Behaviors.same())
                .onMessage(CloseTimeout.class, closeTimeout -> Behaviors.stopped())
                .onSignal(PostStop.class, signal -> onPostStop())
                .build();
    }

    /**
     * Skips the ticks that have queued up behind a slow one, so that they do not hold up the messages of other nodes.
     */
    private Behavior<Command> onTimer() {
        if (!isResting
                && System.nanoTime() - lastTickEndNanos
                        < settings.flushInterval().toNanos() / 4) {
            return this;
        }
        Behavior<Command> next = onTick();
        lastTickEndNanos = System.nanoTime();
        return next;
    }

    private Behavior<Command> onTick() {
        restIfQuiet(); // This comes first, so that a concurrent write is either drained below or ends the rest.
        if (dependencies.roles.haveMissingRolesArrived(knownMembers.current())) {
            replicator.onMembersChanged(System.nanoTime(), dependencies.roles.capabilitiesOf(knownMembers.current()));
        }
        dependencies.presence.tick(System.nanoTime());
        store.drainDirtyShards(this::onLocalWrite);
        if (dependencies.presence.needsTicks() || dependencies.roles.hasUnknownRoles()) {
            recordWork();
        }
        return runReplicatorTick();
    }

    private void onLocalWrite(int shard) {
        recordBriefWork();
        replicator.onLocalWrite(shard);
    }

    private void recordBriefWork() {
        if (hasManyMembers()) {
            stayAwake(settings.flushInterval().multipliedBy(FLUSH_INTERVALS_BEFORE_REST));
        } else {
            recordWork();
        }
    }

    private void restIfQuiet() {
        if (System.nanoTime() - awakeUntilNanos < 0) {
            return;
        }
        ActorRef<Command> actor = getContext().getSelf();
        store.setWakeUp(() -> actor.tell(Tick.INSTANCE));
        Duration interval = settings.digestInterval().dividedBy(RESTING_TICKS_PER_DIGEST_INTERVAL);
        if (!isResting && interval.compareTo(settings.flushInterval()) > 0) {
            isResting = true;
            timers.startTimerWithFixedDelay(Tick.INSTANCE, interval);
        }
    }

    private void recordWork() {
        stayAwake(settings.digestInterval().multipliedBy(DIGEST_INTERVALS_BEFORE_REST));
    }

    private void stayAwake(Duration duration) {
        long nowNanos = System.nanoTime();
        awakeUntilNanos = nowNanos + Math.max(duration.toNanos(), awakeUntilNanos - nowNanos);
        store.setWakeUp(null);
        if (isResting) {
            isResting = false;
            timers.startTimerWithFixedDelay(Tick.INSTANCE, settings.flushInterval());
        }
    }

    /** In a large cluster, some member is nearly always joining or comparing its data, which must not keep all awake. */
    private boolean hasManyMembers() {
        return !CrdtAntiEntropy.isFewEnough(knownMembers.current().size() - 1);
    }

    private void recordWorkUnlessRoutine(ReplicationMessage message) {
        boolean isRoutine = message instanceof ReplicationMessage.Deltas
                || message instanceof ReplicationMessage.Ack
                || message instanceof ReplicationMessage.Summary
                || message instanceof ReplicationMessage.ShardHashes
                || message instanceof ReplicationMessage.FetchMissing
                || message instanceof ReplicationMessage.DigestQuery
                || message instanceof ReplicationMessage.DigestReply
                || message instanceof ReplicationMessage.BatchQuery
                || message instanceof ReplicationMessage.BatchReply;
        if (!(message instanceof ReplicationMessage.Summary summary && summary.isInSync())
                && !(isRoutine && hasManyMembers())) {
            recordWork();
        }
    }

    private Behavior<Command> runReplicatorTick() {
        replicator.tick(System.nanoTime()).forEach(this::send);
        stats.bufferedBytes = replicator.unacknowledgedBytes();
        return processReplicatorResults();
    }

    private Behavior<Command> onFlush(Flush request) {
        store.drainDirtyShards(this::onLocalWrite);
        long requestId = promises.registerLevelRequest(request.level(), request.promise());
        replicator.requestFlush(System.nanoTime(), requestId, request.level(), request.timeout());
        return runReplicatorTick();
    }

    private Behavior<Command> onRead(Read request) {
        long requestId = promises.registerLevelRequest(request.level(), request.promise());
        replicator.requestRead(System.nanoTime(), requestId, request.level(), request.timeout(), request.shard());
        return runReplicatorTick();
    }

    private Behavior<Command> onTake(Take request) {
        long requestId = promises.registerTake(request);
        replicator.requestTake(System.nanoTime(), requestId, request.key(), request.amount(), request.timeout());
        return runReplicatorTick();
    }

    private Behavior<Command> onUndoTake(UndoTake undo) {
        Key key = undo.key();
        store.write(key.shard(), shard -> BoundedCounter.in(shard, key).returned(self.uid(), undo.amount()));
        replicator.onLocalWrite(key.shard());
        return Behaviors.same();
    }

    private Behavior<Command> onCatchUpWithToken(CatchUpWithToken request) {
        long requestId = promises.registerSessionCatchUp(request.promise());
        replicator.requestCatchUp(System.nanoTime(), requestId, request.token(), request.timeout());
        recordWork();
        return this;
    }

    private Behavior<Command> onCatchUpWithMembers(CatchUpWithMembers request) {
        long requestId = promises.registerLevelRequest(request.level(), request.promise());
        replicator.requestCatchUp(System.nanoTime(), requestId, request.level(), request.timeout());
        return processReplicatorResults();
    }

    private Behavior<Command> onTransfer(Transfer request) {
        store.drainDirtyShards(this::onLocalWrite);
        long requestId = promises.registerLevelRequest(Level.ALL, request.promise());
        replicator.requestTransfer(System.nanoTime(), requestId, request.goal(), request.timeout());
        return runReplicatorTick();
    }

    private Behavior<Command> onStopping(Stopping stopping) {
        replicator.onStopping();
        if (stopping == Stopping.LEAVING) {
            return this;
        }
        replicator.releaseRights();
        return Behaviors.stopped();
    }

    private void logHandOver(HandOverReport report) {
        stats.mergedHandOvers.increment();
        String node = Long.toHexString(report.replica());
        OneLineLogger.of(getContext())
                .info(
                        "Merged [{}] replicated writes that the stopped node [{}] handed over",
                        report.writeCount(),
                        node);
        if (!report.incompleteCounters().isEmpty()) {
            stats.lostWrites.add(report.incompleteCounters().size());
            OneLineLogger.of(getContext())
                    .warn(
                            "The hand-over of the stopped node [{}] came after its counters were taken over, so [{}] of them may lack a reset or additions, such as [{}]",
                            node,
                            report.incompleteCounters().size(),
                            report.incompleteCounters().get(0).topLevelName());
        }
    }

    private Behavior<Command> processReplicatorResults() {
        replicator.drainHandOverReports().forEach(this::logHandOver);
        replicator
                .drainWarnings()
                .forEach(warning -> OneLineLogger.of(getContext()).warn("{}", warning));
        ActorRef<Command> actor = getContext().getSelf();
        replicator.drainTakeResults(System.nanoTime()).forEach(result -> promises.onTakeFinished(result, actor::tell));
        replicator.drainOutcomes(System.nanoTime()).forEach(promises::onRequestFinished);
        replicator.nextLogTask(System.nanoTime()).ifPresent(task -> task.dispatchTo(this));
        if (!promises.isEmpty() || (stats.bufferedBytes > 0 && !hasManyMembers())) {
            recordWork();
        } else if (isResting) {
            replicator
                    .nanosUntilHeldChanges(System.nanoTime())
                    .ifPresent(nanos -> timers.startSingleTimer(Tick.HELD_CHANGES_DUE, Duration.ofNanos(nanos)));
        }
        return this;
    }

    @Override
    public void openLog() {
        runLogTask(DurableLogClient::open, (target, replayed) -> target.onLogOpened(System.nanoTime(), replayed));
    }

    @Override
    public void appendToLog(LogCommit commit) {
        runLogTask(log -> log.storeCommit(commit).thenApply(done -> commit), Replicator::onLogAppended);
    }

    private <T> void runLogTask(
            Function<DurableLogClient, CompletionStage<T>> task, BiConsumer<Replicator, T> onSuccess) {
        CompletionStage<T> stage = task.apply(Objects.requireNonNull(dependencies.log));
        getContext()
                .pipeToSelf(
                        stage,
                        (result, failure) -> new LogTaskFinished(
                                failure == null
                                        ? target -> onSuccess.accept(target, result)
                                        : target -> target.onLogFailed(System.nanoTime())));
    }

    private Behavior<Command> onLogTaskFinished(LogTaskFinished ended) {
        recordWork();
        ended.resultHandler.accept(replicator);
        return runReplicatorTick();
    }

    private Behavior<Command> onEnvelope(Envelope envelope) {
        NodeId from = membersByUid.get(envelope.from());
        if (envelope.to() != self.uid() || from == null) {
            stats.stray.increment();
            return this;
        }
        stats.received.increment();
        recordWorkUnlessRoutine(envelope.message());
        replicator.receive(System.nanoTime(), from, envelope.message()).forEach(this::send);
        return processReplicatorResults();
    }

    private Behavior<Command> onMembershipEvent(MembershipEvent event) {
        recordBriefWork();
        knownMembers = knownMembers.updatedWith(event);
        replicator.onMembersChanged(System.nanoTime(), dependencies.roles.capabilitiesOf(knownMembers.current()));
        replicator.onMembershipEvent(System.nanoTime(), event);
        isDowned |= event instanceof MembershipEvent.Downed && event.node().equals(self);
        remoteReplicators.keySet().retainAll(knownMembers.current());
        identified.retainAll(knownMembers.current());
        membersByUid.clear();
        knownMembers.current().forEach(node -> membersByUid.put(node.uid(), node));
        dependencies.presence.onMembershipEvent(System.nanoTime(), event);
        return this;
    }

    private Behavior<Command> onMalformedFrame(MalformedFrame frame) {
        stats.malformed.increment();
        OneLineLogger.of(getContext()).debug("Dropped a malformed CRDT replication frame: [{}]", frame.reason());
        return this;
    }

    private Behavior<Command> onClose(Duration timeout) {
        isClosing = true;
        replicator.onStopping();
        onTick();
        recordWork();
        replicator.close(System.nanoTime()).forEach(this::send);
        timers.startSingleTimer(CloseTimeout.INSTANCE, timeout);
        return stopIfDrained(closingBehavior());
    }

    private Behavior<Command> stopIfDrained(Behavior<Command> next) {
        return replicator.isFullyDrained() ? Behaviors.stopped() : next == this ? Behaviors.same() : next;
    }

    private Behavior<Command> onPostStop() {
        store.flushCounters();
        stats.areWritesDelivered = isClosing && !isDowned && replicator.areOwnWritesDelivered();
        stats.areWritesStored = replicator.areOwnWritesStored();
        stopped.complete(Done.done());
        return Behaviors.same();
    }

    private void send(AddressedMessage outgoing) {
        stats.sent.increment();
        recordWorkUnlessRoutine(outgoing.message());
        ActorRef<Command> peer = remoteReplicators.computeIfAbsent(outgoing.to(), this::resolveRemoteReplicator);
        peer.tell(new Envelope(self.uid(), outgoing.to().uid(), outgoing.message()));
        if (outgoing.message() instanceof ReplicationMessage.Deltas && identified.add(outgoing.to())) {
            identify(outgoing.to(), peer);
        }
    }

    /** A path reaches any incarnation at the address, so the envelope carries the intended uid. */
    private ActorRef<Command> resolveRemoteReplicator(NodeId node) {
        String path = getContext().getSystem().address().protocol() + "://"
                + getContext().getSystem().name() + "@" + node.address() + "/system/" + NAME;
        return ActorRefResolver.get(getContext().getSystem()).resolveActorRef(path);
    }

    /** Requests the exact reference of a frequent recipient, because Pekko compresses only those. */
    private void identify(NodeId node, ActorRef<Command> peer) {
        getContext()
                .pipeToSelf(
                        Patterns.ask(Adapter.toClassic(peer), new Identify(node.uid()), IDENTIFY_TIMEOUT),
                        (reply, failure) -> new PeerIdentified(
                                node,
                                reply instanceof ActorIdentity identity ? identity.getActorRef() : Optional.empty()));
    }

    /** Caches the exact reference. If there is none, the next batch repeats the lookup. */
    private Behavior<Command> onPeerIdentified(PeerIdentified peer) {
        peer.actor()
                .ifPresentOrElse(
                        actor -> remoteReplicators.replace(peer.node(), Adapter.toTyped(actor)),
                        () -> identified.remove(peer.node()));
        return Behaviors.same();
    }
}
