package dev.muster.crdt.replication;

import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Level;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.durable.Commit;
import dev.muster.crdt.durable.LogAccess;
import dev.muster.crdt.durable.LogTask;
import dev.muster.crdt.keyspace.Store;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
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
 * Drives {@link Replicator}: turns frames, membership events and ticks into calls, and what it sends into frames. One per node, at
 * the same path on each, so that no directory is needed.
 */
public final class ReplicatorActor extends AbstractBehavior<ReplicatorActor.Command> implements LogTask.Handler {
    /** Name below the system guardian. */
    public static final String NAME = "muster-crdt";

    /** How long a closing node waits for acknowledgements. */
    public static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    private static final Duration IDENTIFY_LIMIT = Duration.ofSeconds(5);

    /** Where promises are kept: what users attach to them may block, and applications block the threads of Pekko's dispatchers. */
    public static final Executor ANSWERING = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "muster-crdt-answers");
        thread.setDaemon(true);
        return thread;
    });

    private final NodeId self;
    private final Store store;

    private final Tallies tallies;
    private final TimerScheduler<Command> timers;
    private final CompletableFuture<Done> stopped;
    private final Replicator replicator;
    private final Map<NodeId, ActorRef<Command>> peers = new HashMap<>();
    private final Map<Long, NodeId> members = new HashMap<>();

    private final Promises promises = new Promises();
    private final Surroundings surroundings;

    private KnownMembers known = KnownMembers.EMPTY;

    /**
     * What the actor has of its node beside the data.
     *
     * @param log null if this node has no durable keys
     */
    public record Surroundings(
            MembershipFollower presence,
            MemberRoles roles,
            @Nullable LogAccess log) {}

    /** What the actor understands. */
    public sealed interface Command
            permits Envelope,
                    Malformed,
                    Changed,
                    Identified,
                    LogEnded,
                    Flush,
                    Read,
                    CatchUp,
                    CatchUpWith,
                    Take,
                    GiveBack,
                    Close,
                    Overdue,
                    Tick {}

    /**
     * A frame that could not be decoded arrived.
     *
     * @param reason what was wrong with it
     */
    record Malformed(String reason) implements Command {}

    /** A member came, changed or went. */
    public record Changed(MembershipEvent event) implements Command {}

    /** A peer said which actor it is, or did not in time. */
    private record Identified(NodeId node, Optional<org.apache.pekko.actor.ActorRef> actor) implements Command {}

    /** A task of the log has ended; this tells the replicator how. */
    private record LogEnded(Consumer<Replicator> news) implements Command {}

    /** Keep the promise once enough members have what this node has written. */
    public record Flush(Level level, Duration timeout, CompletableFuture<Void> promise) implements Command {}

    /** Keep the promise once this node has what enough members have seen of a shard. */
    public record Read(int shard, Level level, Duration timeout, CompletableFuture<Void> promise) implements Command {}

    /** Keep the promise once an amount was taken from a bounded counter. */
    public record Take(Key key, long amount, Duration timeout, CompletableFuture<Boolean> promise) implements Command {}

    /** Nobody wants what was taken from a bounded counter any more. */
    public record GiveBack(Key key, long amount) implements Command {}

    /** Keep the promise once this node has seen all that the token covers. */
    public record CatchUp(SessionToken token, Duration timeout, CompletableFuture<Void> promise) implements Command {}

    /** Keep the promise once this node has all that enough members have. */
    public record CatchUpWith(Level level, Duration timeout, CompletableFuture<Void> promise) implements Command {}

    /** Send what is left and stop once it is acknowledged, or after {@link #CLOSE_LIMIT}. */
    public enum Close implements Command {
        INSTANCE
    }

    private enum Overdue implements Command {
        INSTANCE
    }

    private enum Tick implements Command {
        INSTANCE
    }

    private ReplicatorActor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            CompletableFuture<Done> stopped,
            NodeId self,
            Store store,
            Surroundings surroundings,
            Tallies tallies,
            CrdtSettings settings) {
        super(context);
        this.timers = timers;
        this.stopped = stopped;
        this.self = self;
        this.store = store;
        this.surroundings = surroundings;
        this.tallies = tallies;
        this.replicator = new Replicator(self, store, settings, new SplittableRandom(self.uid()));
    }

    /**
     * The actor, not yet closing.
     *
     * @param stopped completed when the actor has stopped
     */
    public static Behavior<Command> create(
            NodeId self,
            Store store,
            Surroundings surroundings,
            Tallies tallies,
            CrdtSettings settings,
            CompletableFuture<Done> stopped) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(Tick.INSTANCE, settings.flushInterval());
            return new ReplicatorActor(context, timers, stopped, self, store, surroundings, tallies, settings);
        }));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Tick.class, tick -> flush())
                .onMessage(Envelope.class, this::received)
                .onMessage(Changed.class, changed -> membersChanged(changed.event()))
                .onMessage(Malformed.class, this::malformed)
                .onMessage(Identified.class, this::identified)
                .onMessage(LogEnded.class, this::logEnded)
                .onMessage(Flush.class, this::flush)
                .onMessage(Read.class, this::read)
                .onMessage(Take.class, this::take)
                .onMessage(GiveBack.class, this::giveBack)
                .onMessage(CatchUp.class, this::catchUp)
                .onMessage(CatchUpWith.class, this::catchUpWith)
                .onMessage(Close.class, close -> closed())
                .onMessage(Overdue.class, overdue -> Behaviors.stopped())
                .onSignal(PostStop.class, signal -> ended())
                .build();
    }

    /** What it does between being closed and being stopped: of what is written from now on, only amounts given back are sent. */
    private Receive<Command> closing() {
        return newReceiveBuilder()
                .onMessage(Tick.class, tick -> untilHandedOver(tick()))
                .onMessage(LogEnded.class, ended -> untilHandedOver(logEnded(ended)))
                .onMessage(Envelope.class, envelope -> untilHandedOver(received(envelope)))
                .onMessage(Changed.class, changed -> untilHandedOver(membersChanged(changed.event())))
                .onMessage(Malformed.class, this::malformed)
                .onMessage(Identified.class, this::identified)
                .onMessage(GiveBack.class, this::giveBack)
                .onMessage(Close.class, close -> Behaviors.same())
                .onMessage(Overdue.class, overdue -> Behaviors.stopped())
                .onSignal(PostStop.class, signal -> ended())
                .build();
    }

    private Behavior<Command> flush() {
        if (surroundings.roles.haveArrived(known.present())) {
            replicator.members(System.nanoTime(), surroundings.roles.of(known.present()));
        }
        surroundings.presence.tick(System.nanoTime());
        store.flush(replicator::written);
        return tick();
    }

    private Behavior<Command> tick() {
        replicator.tick(System.nanoTime()).forEach(this::send);
        tallies.bufferedBytes = replicator.unacknowledgedBytes();
        return keepPromises();
    }

    private Behavior<Command> flush(Flush request) {
        store.flush(replicator::written);
        long number = promises.ofLevel(request.level(), request.promise());
        replicator.flush(System.nanoTime(), number, request.level(), request.timeout());
        return tick();
    }

    private Behavior<Command> read(Read request) {
        long number = promises.ofLevel(request.level(), request.promise());
        replicator.read(System.nanoTime(), number, request.level(), request.timeout(), request.shard());
        return tick();
    }

    private Behavior<Command> take(Take request) {
        long number = promises.ofTake(request);
        replicator.take(System.nanoTime(), number, request.key(), request.amount(), request.timeout());
        return tick();
    }

    private Behavior<Command> giveBack(GiveBack taken) {
        Key key = taken.key();
        store.write(key.shard(), shard -> BoundedCounter.in(shard, key).returned(self.uid(), taken.amount()));
        replicator.written(key.shard());
        return Behaviors.same();
    }

    private Behavior<Command> catchUp(CatchUp request) {
        long number = promises.ofSession(request.promise());
        replicator.catchUp(System.nanoTime(), number, request.token(), request.timeout());
        return this;
    }

    private Behavior<Command> catchUpWith(CatchUpWith request) {
        long number = promises.ofLevel(request.level(), request.promise());
        replicator.catchUp(System.nanoTime(), number, request.level(), request.timeout());
        return keepPromises();
    }

    private Behavior<Command> keepPromises() {
        ActorRef<Command> actor = getContext().getSelf();
        replicator.takings(System.nanoTime()).forEach(taking -> promises.ended(taking, actor));
        replicator.ended(System.nanoTime()).forEach(promises::ended);
        replicator.logTask(System.nanoTime()).ifPresent(task -> task.handledBy(this));
        return this;
    }

    @Override
    public void open() {
        await(LogAccess::open, (machine, found) -> machine.logOpened(System.nanoTime(), found));
    }

    @Override
    public void append(Commit commit) {
        await(log -> log.store(commit).thenApply(done -> commit), Replicator::logAppended);
    }

    private <T> void await(Function<LogAccess, CompletionStage<T>> task, BiConsumer<Replicator, T> success) {
        CompletionStage<T> end = task.apply(Objects.requireNonNull(surroundings.log));
        getContext()
                .pipeToSelf(
                        end,
                        (result, failure) -> new LogEnded(
                                failure == null
                                        ? machine -> success.accept(machine, result)
                                        : machine -> machine.logFailed(System.nanoTime())));
    }

    private Behavior<Command> logEnded(LogEnded ended) {
        ended.news.accept(replicator);
        return tick();
    }

    private Behavior<Command> received(Envelope envelope) {
        NodeId from = members.get(envelope.from());
        if (envelope.to() != self.uid() || from == null) {
            tallies.stray.increment();
            return this;
        }
        tallies.received.increment();
        replicator.receive(System.nanoTime(), from, envelope.message()).forEach(this::send);
        return keepPromises();
    }

    private Behavior<Command> membersChanged(MembershipEvent event) {
        known = known.after(event);
        replicator.members(System.nanoTime(), surroundings.roles.of(known.present()));
        peers.keySet().retainAll(known.present());
        members.clear();
        known.present().forEach(node -> members.put(node.uid(), node));
        surroundings.presence.changed(System.nanoTime(), event);
        return this;
    }

    private Behavior<Command> malformed(Malformed frame) {
        tallies.malformed.increment();
        OneLineLogger.of(getContext()).debug("dropped a malformed frame: [{}]", frame.reason());
        return this;
    }

    private Behavior<Command> closed() {
        flush();
        replicator.close(System.nanoTime()).forEach(this::send);
        timers.startSingleTimer(Overdue.INSTANCE, CLOSE_LIMIT);
        return untilHandedOver(closing());
    }

    private Behavior<Command> untilHandedOver(Behavior<Command> next) {
        return replicator.hasHandedOver() ? Behaviors.stopped() : next == this ? Behaviors.same() : next;
    }

    private Behavior<Command> ended() {
        stopped.complete(Done.done());
        return Behaviors.same();
    }

    private void send(Send send) {
        tallies.sent.increment();
        peers.computeIfAbsent(send.to(), this::resolved)
                .tell(new Envelope(self.uid(), send.to().uid(), send.message()));
    }

    /**
     * By path alone, which reaches whatever incarnation is there; the uid in the envelope tells them apart. Pekko abbreviates the names of
     * receivers it sends to often, but only of exact ones, so the peer is asked for its own.
     */
    private ActorRef<Command> resolved(NodeId node) {
        String path = getContext().getSystem().address().protocol() + "://"
                + getContext().getSystem().name() + "@" + node.address() + "/system/" + NAME;
        ActorRef<Command> peer = ActorRefResolver.get(getContext().getSystem()).resolveActorRef(path);
        getContext()
                .pipeToSelf(
                        Patterns.ask(Adapter.toClassic(peer), new Identify(node.uid()), IDENTIFY_LIMIT),
                        (answer, failure) -> new Identified(
                                node,
                                answer instanceof ActorIdentity identity ? identity.getActorRef() : Optional.empty()));
        return peer;
    }

    /** Without an answer it is asked again with the next message. */
    private Behavior<Command> identified(Identified peer) {
        peer.actor()
                .ifPresentOrElse(
                        actor -> peers.replace(peer.node(), Adapter.toTyped(actor)), () -> peers.remove(peer.node()));
        return Behaviors.same();
    }
}
