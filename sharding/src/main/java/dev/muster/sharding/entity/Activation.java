package dev.muster.sharding.entity;

import static dev.muster.sharding.observation.Step.Result.SUCCESS;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.delivery.Agenda;
import dev.muster.sharding.delivery.AgendaActor;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.SettledKey;
import dev.muster.sharding.storage.Storage;
import dev.muster.sharding.storage.Storage.Report;
import dev.muster.sharding.storage.Storage.Result;
import dev.muster.sharding.threads.ThreadProgress;
import java.time.Duration;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The mailbox and lifecycle of one entity on the node that owns it. An activation is not an actor, which keeps it small:
 * it is a {@link Worker} that runs on the entity executor while it has messages, on one thread at a time.
 *
 * <p>An activation outlives the {@link EntityInstance} that holds the user's object. When a handler fails, the instance
 * is discarded and a new one recovers from storage, while the queued messages stay here. When the entity is absent and
 * the mailbox is empty, the mailbox closes and the next request creates another activation. An entity therefore never
 * has two open activations, and needs none while it is not in memory.
 *
 * <pre>
 *             request, wake-up               registered             recovered            persist, save
 *   ABSENT ---------------------&gt; ENTERING -------------&gt; READING ------------&gt; PRESENT ---------------&gt; WRITING
 *    ^  ^                            |                     |   ^                 | | | ^                   |  |
 *    |  |                            |                     |   +-- handler fails-+ | | +----- written -----+  |
 *    |  +---------- failed ----------+---------------------+                       | |                        |
 *    |  +---------- passivated ----------------------------------------------------+ | erase                  |
 *    |  +---------- erased or failed ---------------------------------- FORGETTING &lt;-+                        |
 *    |  +---------- store failed -----------------------------------------------------------------------------+
 *    |
 *    +-- back-off over -- DOWN &lt;-- a start or restart has to wait for its back-off
 * </pre>
 *
 * <p>Only remembered entities pass through ENTERING, where they are added to the shard's list, and an entity without
 * storage skips READING. A write that the store refuses restarts the entity, like a failed handler.
 *
 * <p>Messages are handled only in PRESENT. While the entity waits for a store, they wait in a bounded {@link Stash}; in
 * DOWN, requests are refused. A request that has to wait for stored messages blocks later asks and tells in a
 * {@link Backlog}, while other inputs still run.
 *
 * <p>A wake-up and a query about a stored message only probe an absent entity: they read its ledger, and go from READING
 * back to ABSENT unless it has work to do. So neither runs {@code onActivate} nor makes an erased entity remembered.
 *
 * <p>Thread-safe methods are documented as such. All others must be called by the thread that runs the activation.
 */
public final class Activation extends Worker implements Resident, Storage.Client {
    private static final Logger LOG = OneLineLogger.of(Activation.class);
    private static final Duration DRAIN_POLL_INTERVAL = Duration.ofMillis(20);

    private final ShardHost shard;
    private final LocalEntities entities;
    private final String id;
    private State state = State.ABSENT;

    private @Nullable EntityInstance instance;

    private Storage storage = Storage.NONE;

    private @Nullable EvictionEntry<Activation> entry;

    private @Nullable Stash waiting;
    /** The asks and tells behind a request that has to wait; null if none does. */
    private @Nullable Backlog backlog;
    /** Null until the handler of a stored message has failed. */
    private @Nullable FailedMessages failedMessages;
    /** The command to leave memory that came while it was busy; carried out as soon as nothing waits. */
    private @Nullable LifecycleCommand parting;

    /** Written by many threads without synchronization: {@link Passivation} can bear a value that is a little wrong. */
    private long lastUsedNanos;

    private int uses;
    /** {@link #uses} when the mailbox was emptied last, less the requests in the stash: the difference is about how many requests wait now. */
    private int usesWhenTaken;

    /** It has failed, and handled nothing since. */
    private boolean hasFailed;

    /** The entity is being read for a wake-up or an internal query, and is activated only if it turns out to have work. */
    private boolean isProbing;

    private enum State {
        ABSENT,
        /** The entity is being added to the list of remembered entities. */
        ENTERING,
        READING,
        PRESENT,
        WRITING,
        /** The entity's stored data is being erased. */
        FORGETTING,
        /** The entity is waiting for its restart back-off to end. */
        DOWN
    }

    /** It is time for something that it wants to be reminded of, or owes others. */
    private enum Wake {
        INSTANCE
    }

    /** It is on the agenda of its shard, so the write may begin; or it could not be put there. */
    private record Listed(
            Storage from, Runnable write, @Nullable Throwable failure) {}

    Activation(ShardHost shard, String id) {
        super(shard.entities().executor());
        this.shard = shard;
        this.entities = shard.entities();
        this.id = id;
        this.lastUsedNanos = entities.coarseNanos();
    }

    @Override
    public String entityId() {
        return id;
    }

    @Override
    public String entityType() {
        return entities.hosting().typeName();
    }

    @Override
    public String node() {
        return entities.node();
    }

    @Override
    public String label() {
        return entities.hosting().typeName() + " [" + id + "]";
    }

    @Override
    public @Nullable Class<?> currentRequest() {
        EntityInstance present = instance;
        return present == null ? null : present.behavior().turn().currentRequest();
    }

    /** What it does now, as a clause. For any thread, which may be told what it did a moment ago. */
    String progress() {
        return switch (state) {
            case ABSENT, ENTERING, READING -> "the entity is coming into memory";
            case PRESENT -> "the entity handles what came before, or its handler blocks";
            case WRITING -> "the entity waits for its write";
            case FORGETTING -> "the entity is being erased";
            case DOWN -> "the entity is down after failures";
        };
    }

    /** Takes a request, from any thread; false when this activation is not in use any more. */
    public boolean deliver(Delivery delivery) {
        lastUsedNanos = entities.coarseNanos();
        uses++;
        if (uses - usesWhenTaken > entities.mostWaiting() && !isResting()) {
            refuse(delivery);
            return true;
        }
        return tell(delivery);
    }

    /** An answer may run user code, so another thread gives it: the caller is inside the shard's gate, and a hand-off waits until it has left. */
    private void refuse(Delivery delivery) {
        Runnable refusal = () -> entities.refusals().overloaded(delivery, entities.mostWaiting());
        if (delivery.replyTo().isTold()) {
            refusal.run();
        } else {
            entities.executor().execute(refusal);
        }
    }

    /** Has it come into memory, if it is not there, and do what is due. From any thread; false when this activation is not in use any more. */
    public boolean wake() {
        return tell(Wake.INSTANCE);
    }

    /** Has it put on the agenda of its shard, and begins a write then. */
    void enter(long wakeMillis, Runnable write) {
        Storage from = storage;
        shard.ownerActor()
                .tell(
                        new AgendaActor.Enter(id, wakeMillis, failure -> tell(new Listed(from, write, failure))),
                        ActorRef.noSender());
    }

    /** Makes sure that the agenda wakes the entity no later than this, without waiting for the entry to be stored. */
    void ensureWakeup(long wakeMillis) {
        shard.ownerActor().tell(new AgendaActor.Enter(id, wakeMillis, failure -> {}), ActorRef.noSender());
    }

    /** Says when it is to come next by itself. */
    void next(long wakeMillis) {
        shard.ownerActor().tell(new AgendaActor.Next(id, wakeMillis), ActorRef.noSender());
    }

    /** It could not do what may be due. If the agenda had it come for that, it does so again after a while. */
    private void comesAgain() {
        shard.ownerActor().tell(new AgendaActor.Failed(id), ActorRef.noSender());
    }

    /** Tells it something after a while. */
    Cancellable later(Duration delay, Object message) {
        return entities.later(delay, () -> tell(message));
    }

    DeliveryProgress deliveryProgress() {
        return shard.deliveryProgress();
    }

    /** While a timer runs, the entity is in use: its request would be lost with it. */
    @Override
    public long lastUsedNanos() {
        EntityInstance present = instance;
        return present != null && present.hasTimers() ? entities.coarseNanos() : lastUsedNanos;
    }

    /** A timer is over. */
    void wasInUse() {
        lastUsedNanos = entities.coarseNanos();
    }

    @Override
    public int uses() {
        return uses;
    }

    @Override
    public boolean isSettled() {
        EntityInstance present = instance;
        return (state == State.PRESENT || state == State.WRITING)
                && present != null
                && !present.isBusy()
                && backlog == null;
    }

    @Override
    void takes() {
        usesWhenTaken = uses - (waiting == null ? 0 : waiting.requests());
    }

    /** Returns the number of requests in the stash and the backlog. */
    private int waitingRequests() {
        return (waiting == null ? 0 : waiting.requests()) + (backlog == null ? 0 : backlog.size());
    }

    @Override
    boolean isDispensable() {
        return state == State.ABSENT;
    }

    @Override
    void closed() {
        shard.left(this);
    }

    /** What the user's code throws does not come here: the behavior sees to it. */
    @Override
    void receive(Object message) {
        try {
            dispatch(message);
            if (backlog != null) {
                goOn();
            }
        } catch (Throwable broken) { // else nobody would ever run it again
            LOG.error("[{}] could not take a message", label(), broken);
            end(broken);
        }
    }

    private void dispatch(Object message) {
        ThreadProgress.beginInput(this);
        if (shard.isOver()) {
            end(new IllegalStateException("its shard has stopped"));
            if (message instanceof Delivery delivery) {
                entities.refusals().undelivered(delivery);
            }
        } else if (message instanceof Report report) {
            heed(report);
        } else if (message instanceof Listed listed) {
            go(listed);
        } else {
            switch (state) {
                case ABSENT -> begin(message);
                case PRESENT -> handleInOrder(message);
                case ENTERING, READING, WRITING, FORGETTING -> await(message);
                case DOWN -> stayDown(message);
            }
        }
    }

    /**
     * The outcome of a read or a write; that of an earlier instance is ignored. Reports from {@link Storage#NONE} say whether the entity has been put on
     * the list of remembered entities, or taken off it.
     */
    @SuppressWarnings("ReferenceEquality") // the instance's own storage, not one like it
    private void heed(Report report) {
        boolean isOnItsWay = state == State.ENTERING || state == State.FORGETTING;
        if (report.from() != storage || (storage == Storage.NONE && !isOnItsWay)) {
            return;
        }
        if (state == State.ENTERING || state == State.READING) {
            comeNearer(report);
        } else if (report.result() == Result.FAILED) {
            lost(report.reason());
        } else if (state == State.FORGETTING) {
            erased();
        } else if (state == State.WRITING) {
            state = State.PRESENT;
            try {
                written(report);
            } catch (EntityFailure failure) {
                startAgain(failure);
            }
        }
        goOn();
    }

    /** Begins the write that has waited for the agenda. If the agenda could not be written, nothing is. */
    @SuppressWarnings("ReferenceEquality") // the instance's own storage, not one like it
    private void go(Listed listed) {
        if (listed.from() != storage || state != State.WRITING) {
            return;
        }
        if (listed.failure() == null) {
            listed.write().run();
        } else {
            heed(new Report(storage, Result.REFUSED, listed.failure()));
        }
    }

    private void written(Report report) {
        if (report.result() == Result.REFUSED) {
            present().writeFailed(storage.name() + " refused the write", report.reason());
            throw new EntityFailure(this, report.reason());
        }
        present().written();
        storage.settled(present());
        worked();
    }

    /** A failure that comes after this is not in a row with those before. */
    private void worked() {
        if (hasFailed) {
            hasFailed = false;
            entities.backoffs().forget(id);
        }
    }

    private void goOn() {
        drainBacklog();
        for (Object next = nextWaiting(); next != null; next = nextWaiting()) {
            dispatch(next);
            drainBacklog();
        }
        if (parting != null && state == State.PRESENT) {
            handle(parting);
        }
    }

    private @Nullable Object nextWaiting() {
        boolean isReady = state == State.PRESENT || state == State.DOWN;
        Object next = waiting == null || !isReady ? null : waiting.next();
        if (next == null && isReady) {
            waiting = null;
        }
        return next;
    }

    private void drainBacklog() {
        while (backlog != null && state == State.PRESENT) {
            Delivery next = backlog.poll(System.nanoTime());
            if (next == null) {
                backlog = backlog.isFinished() ? null : backlog;
                return;
            }
            ThreadProgress.beginInput(this);
            handle(next);
        }
    }

    /** Handles a message, unless it is a request that has to stay behind a blocked one. */
    private void handleInOrder(Object message) {
        if (backlog == null) {
            handle(message);
        } else if (message instanceof Delivery delivery && delivery.isFromCaller()) {
            if (!backlog.add(delivery, System.nanoTime())) {
                entities.refusals().overloaded(delivery, backlog.size());
            }
        } else if (message == backlog) {
            backlog.tick(System.nanoTime());
            later(Backlog.TICK, backlog);
            if (present().mayAct()) {
                present().relaying().send(); // Repeats the queries that an erasure is waiting for.
            }
        } else {
            handle(message);
        }
    }

    /** Keeps a request that has to wait at the head of the backlog. */
    void holdBack(Delivery delivery, MustWait wait) {
        if (backlog == null) {
            long nowNanos = System.nanoTime();
            backlog = new Backlog(
                    entities.hosting().settings().askTimeout(),
                    entities.mostWaiting(),
                    entities.refusals()::expired,
                    nowNanos);
            backlog.add(delivery, nowNanos);
            later(Backlog.TICK, backlog); // The backlog is its own tick message, so stale ticks are ignored.
        }
        backlog.block(String.valueOf(wait.getMessage()), wait.isErasure(), wait::isOver);
    }

    private void handle(Object message) {
        try {
            if (message == Wake.INSTANCE && present().mayAct()) {
                entities.inputs().wake(present());
            } else if (message == Wake.INSTANCE) {
                comesAgain(); // when its node has a lease
            } else if (message == LifecycleCommand.LEAVE || message == LifecycleCommand.MAKE_ROOM) {
                part((LifecycleCommand) message);
            } else {
                entities.inputs().dispatch(present(), message);
                if (state == State.PRESENT) {
                    worked();
                }
            }
        } catch (EntityFailure failure) {
            startAgain(failure);
        }
    }

    /** The instance has begun a write. */
    void writes() {
        state = State.WRITING;
    }

    /** The instance has begun to erase what is stored. */
    void forgets() {
        state = State.FORGETTING;
    }

    boolean isWriting() {
        return state == State.WRITING || state == State.FORGETTING;
    }

    boolean isPresent() {
        return state == State.PRESENT;
    }

    /** Returns whether an instance is still the entity's current one. Thread safe; the result may be stale. */
    boolean isCurrent(EntityInstance candidate) {
        return instance == candidate;
    }

    /** Returns whether a request to erase the entity is waiting in the backlog. */
    boolean isWaitingToErase() {
        return backlog != null && backlog.isWaitingToErase();
    }

    /** Records that the handler of a stored message has failed. The record survives the restart. */
    void recordFailedMessage(SendKey key) {
        if (failedMessages == null) {
            failedMessages = new FailedMessages();
        }
        failedMessages.add(key);
    }

    /** Returns false if a stored message has failed before and must not be tried again yet. */
    boolean admitAttempt(SendKey key) {
        return failedMessages == null || failedMessages.admit(key, System.nanoTime());
    }

    private void await(Object message) {
        if (message == LifecycleCommand.LEAVE || message == LifecycleCommand.MAKE_ROOM) {
            parting = parting == LifecycleCommand.LEAVE ? LifecycleCommand.LEAVE : (LifecycleCommand) message;
            if (parting == LifecycleCommand.LEAVE) {
                storage.hurry();
            }
            return;
        }
        if (waiting == null) {
            waiting = new Stash();
        }
        if (!waiting.admit(message)) {
            entities.refusals().overloaded((Delivery) message, waiting.requests());
        }
    }

    /** Answers everybody who waits. */
    private void dismiss(Consumer<Delivery> answer) {
        Backlog blocked = backlog;
        backlog = null;
        if (blocked != null) {
            blocked.drain().forEach(answer);
        }
        Stash left = waiting;
        waiting = null;
        if (left != null) {
            left.empty(answer);
        }
    }

    /** Only a request brings an entity into memory, or {@link LifecycleCommand#COME} unless its shard is about to stop. */
    private void begin(Object message) {
        isProbing = message == Wake.INSTANCE || isQuery(message);
        if (message instanceof Delivery delivery) {
            Throwable failure = start(delivery.trace());
            if (failure == null) {
                dispatch(delivery);
            } else {
                entities.refusals().notStarted(delivery, failure);
            }
        } else if (message == Wake.INSTANCE && !shard.isLeaving()) {
            if (start(TraceContext.NONE) == null) {
                dispatch(message);
            }
        } else if (message == LifecycleCommand.COME && !shard.isLeaving()) {
            start(TraceContext.NONE);
        } else if (message instanceof Piped) {
            entities.tallies().undelivered.increment();
        }
    }

    private static boolean isQuery(Object message) {
        return message instanceof Delivery delivery && delivery.key() instanceof SettledKey;
    }

    private static boolean isRequestToActivate(Object message) {
        return message == LifecycleCommand.COME || (message instanceof Delivery && !isQuery(message));
    }

    private boolean hasRequestToActivate() {
        return backlog != null || (waiting != null && waiting.anyMatch(Activation::isRequestToActivate));
    }

    private boolean isToBeRemembered() {
        return shard.isRemembered() && !isProbing;
    }

    /** Starts the entity because of what has that trace context, or stays down; the failure if it failed at once. */
    private @Nullable Throwable start(String trace) {
        Failures failures = entities.backoffs().of(id);
        long nowNanos = System.nanoTime();
        if (!failures.isDue(nowNanos)) {
            goDown(failures, nowNanos, isToBeRemembered() ? LifecycleCommand.COME : LifecycleCommand.GET_UP);
            return null;
        }
        hasFailed = failures.inRow() > 0;
        entry = entities.arrived(this);
        if (!isToBeRemembered()) {
            return restore(trace);
        }
        remember();
        return null;
    }

    private void remember() {
        state = State.ENTERING;
        shard.ownerActor().tell(new RememberedEntitiesActor.Enter(this), ActorRef.noSender());
    }

    /** Begins a new instance with what is stored. */
    private @Nullable Throwable restore(String trace) {
        EntityInstance created;
        try {
            storage = entities.storageFor(this, shard.ownerActor());
            created = new EntityInstance(this, entities, storage);
        } catch (Throwable broken) { // whatever the user's constructor throws
            return failed(broken);
        }
        instance = created;
        if (storage == Storage.NONE) {
            return activate();
        }
        state = State.READING;
        created.recovers(trace);
        if (created.mayAct()) {
            storage.read(created);
        } else {
            tell(new Report(storage, Result.FAILED, new NotOwner("its node has no lease")));
        }
        return null;
    }

    /** It is on the list of remembered entities, or has read what is stored, or that has failed. */
    private void comeNearer(Report report) {
        if (report.result() != Result.DONE) {
            dismissIfFailed(failed(report.reason()));
        } else {
            dismissIfFailed(state == State.ENTERING ? restore(TraceContext.NONE) : recovered());
        }
    }

    private @Nullable Throwable recovered() {
        MessageRelay relay = present().relay();
        if (relay == null) {
            shard.deliveryProgress().remove(id);
        } else {
            relay.recovered();
        }
        if (isProbing && !hasRequestToActivate() && (relay == null || !relay.hasWorkNow())) {
            finishProbe();
            return null;
        }
        if (isProbing && shard.isRemembered()) {
            isProbing = false;
            release();
            remember();
            return null;
        }
        return activate();
    }

    private void finishProbe() {
        EntityInstance probed = present();
        probed.unwatch(SUCCESS, null);
        boolean wasWoken = waiting != null && waiting.anyMatch(Wake.INSTANCE::equals);
        dismiss(query -> entities.inputs().dispatch(probed, query));
        if (wasWoken && probed.mayAct()) {
            probed.relaying().reminders().updateWakeup();
        } else if (wasWoken) {
            comesAgain();
        }
        leave();
    }

    private @Nullable Throwable activate() {
        state = State.PRESENT;
        isProbing = false;
        Throwable failure = present().run(EntityBehavior::activate);
        if (failure != null) {
            return failed(failure);
        }
        if (backlog != null) {
            backlog.unblock();
        }
        if (failedMessages != null) {
            failedMessages.onRestarted(System.nanoTime());
        }
        MessageRelay relay = present().relay();
        if (relay != null && relay.hasWorkNow()) {
            wake();
        }
        return null;
    }

    /** It could not start. A remembered entity tries again by itself, others with the next request. */
    private Throwable failed(Throwable cause) {
        isProbing &= !hasRequestToActivate();
        if (hasFailed || cause instanceof NotOwner) {
            LOG.warn("{} could not start: [{}]", label(), cause.toString());
        } else { // the stack is worth its lines once
            LOG.warn("{} could not start", label(), cause);
        }
        if (cause instanceof NotOwner && !isToBeRemembered()) {
            comesAgain();
            leave(); // that was no failure of the entity's
        } else {
            giveUp();
        }
        return cause;
    }

    private void dismissIfFailed(@Nullable Throwable failure) {
        if (failure != null) {
            dismiss(waiter -> entities.refusals().notStarted(waiter, failure));
        }
    }

    /** It is not known what is stored, and this node may not be the owner any more: the entity leaves memory. */
    private void lost(Throwable cause) {
        String store = storage == Storage.NONE ? "the list of remembered entities" : storage.name();
        LOG.warn("[{}] leaves memory: {} failed: [{}]", label(), store, cause.toString());
        if (isWriting()) {
            present().writeFailed(store + " failed the write", cause);
        }
        giveUp();
        dismiss(entities.refusals()::undelivered);
    }

    private void giveUp() {
        long nowNanos = System.nanoTime();
        Failures failures = entities.backoffs().failed(id, nowNanos);
        comesAgain();
        leave();
        if (isToBeRemembered() && !shard.isLeaving()) {
            goDown(failures, nowNanos, LifecycleCommand.COME);
        }
    }

    /**
     * Restarts a failed entity from its stored state, at once or after a back-off. A stored message, reply handler or
     * reminder backs off by itself, so its failure does not keep the entity from serving everything else.
     */
    private void startAgain(EntityFailure failure) {
        LOG.warn("{}", failure.getMessage(), failure.getCause());
        if (present().isHandlingStoredWork()) {
            comesAgain();
            release();
            dismissIfFailed(restore(TraceContext.NONE));
            return;
        }
        long nowNanos = System.nanoTime();
        Failures failures = entities.backoffs().failed(id, nowNanos);
        hasFailed = true;
        comesAgain();
        if (failures.isDue(nowNanos)) {
            release();
            dismissIfFailed(restore(TraceContext.NONE));
        } else {
            leave();
            if (!shard.isLeaving()) {
                goDown(failures, nowNanos, LifecycleCommand.COME);
            }
            dismiss(entities.refusals()::down);
        }
    }

    /** Stays down for as long as its failures demand, and then gets the command {@code then}. */
    private void goDown(Failures failures, long nowNanos, LifecycleCommand then) {
        state = State.DOWN;
        later(Duration.ofNanos(Math.max(1, failures.startsAtNanos() - nowNanos)), then);
    }

    private void stayDown(Object message) {
        if (message instanceof Delivery delivery) {
            entities.refusals().down(delivery);
        } else if (message == Wake.INSTANCE) {
            comesAgain();
        } else if (message instanceof LifecycleCommand) {
            state = State.ABSENT;
            begin(message);
        }
    }

    /** Nothing is stored any more; then it must not come back by itself, either. */
    private void erased() {
        if (storage != Storage.NONE && shard.isRemembered()) {
            storage.close();
            storage = Storage.NONE;
            shard.ownerActor().tell(new RememberedEntitiesActor.Forget(this), ActorRef.noSender());
            return;
        }
        try {
            present().forgotten();
        } catch (EntityFailure failure) { // its caller knows
            LOG.warn("[{}] was erased, but its thenReply or thenRun function failed", label(), failure.getCause());
        }
        next(Agenda.NEVER);
        worked();
        makeWay();
    }

    /** Those who wait, if any, find the entity as it was at first. */
    private void makeWay() {
        LifecycleCommand command = parting;
        leave();
        shard.deliveryProgress().remove(id);
        if (waitingRequests() == 0) {
            waiting = null;
            backlog = null;
            return;
        }
        if (backlog != null && backlog.isFinished()) {
            backlog = null;
        }
        isProbing = !hasRequestToActivate();
        parting = command;
        dismissIfFailed(start(TraceContext.NONE));
    }

    /** Leaves memory in good order. */
    private void part(LifecycleCommand command) {
        parting = null;
        if (command == LifecycleCommand.MAKE_ROOM && entry != null && entities.takesBack(entry)) {
            return;
        }
        if (command == LifecycleCommand.LEAVE && !present().behavior().drain() && !isPastStopDeadline()) {
            later(DRAIN_POLL_INTERVAL, command);
            return;
        }
        parting = command;
        if (backlog != null) { // It leaves once the backlog is empty.
            backlog.close(System.nanoTime());
            return;
        }
        if (entities.inputs().storeDeliveryProgress(present())) { // it leaves once that is written
            return;
        }
        parting = null;
        MessageRelay relay = present().relay();
        if (relay != null && present().mayAct()) {
            relay.reminders().beforePassivation();
        }
        Throwable failure = present().run(EntityBehavior::passivate);
        if (failure != null) {
            LOG.warn("{} failed as it left memory", label(), failure);
        }
        shard.forget(this);
        leave();
    }

    private boolean isPastStopDeadline() {
        return shard.leavingNanos(System.nanoTime())
                >= entities.hosting().settings().stopDeadline().toNanos();
    }

    /** Ends at once, whatever it did. */
    private void end(Throwable cause) {
        if (isWriting()) {
            present().writeFailed("it ended while it wrote", cause);
        }
        leave();
        dismiss(entities.refusals()::undelivered);
    }

    /** Leaves memory. Another instance may come in its place. */
    private void leave() {
        release();
        state = State.ABSENT;
        parting = null;
        EvictionEntry<Activation> left = entry;
        entry = null;
        if (left != null) {
            entities.left(left);
        }
    }

    private void release() {
        if (instance != null) {
            instance.close();
        }
        instance = null;
        storage.close();
        storage = Storage.NONE;
    }

    private EntityInstance present() {
        if (instance == null) {
            throw new AssertionError(label() + " is " + state + " without an instance");
        }
        return instance;
    }
}
