package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.delivery.AgendaActor;
import dev.muster.sharding.entity.Lifecycle.State;
import dev.muster.sharding.request.Delivery;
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
 * One entity on its owner, with its mailbox. It is no actor, which is why it costs little. It takes messages while the entity is in
 * memory; what else becomes of the entity is up to the {@link Lifecycle} of its shard.
 *
 * <p>Messages that come while it reads or writes wait in a bounded {@code Stash}. When the entity is absent and no message has come, the mailbox
 * closes, and the next request makes another activation. So there is never more than one, and an entity that is not in memory needs none.
 *
 * <p>The methods that any thread may call say so; the rest belongs to the thread that runs it.
 */
public final class Activation extends Worker implements Resident, Storage.Client {
    private static final Logger LOG = OneLineLogger.of(Activation.class);

    private final ShardHost shard;
    private final LocalEntities entities;
    private final String id;
    State state = State.ABSENT;

    @Nullable
    EntityInstance instance;

    Storage storage = Storage.NONE;

    @Nullable
    EvictionEntry<Activation> entry;

    @Nullable
    Stash waiting;
    /** The asks and tells behind a request that has to wait; null if none does. */
    @Nullable
    Backlog backlog;
    /** Null until the handler of a stored message has failed. */
    @Nullable
    FailedMessages failedMessages;
    /** The command to leave memory that came while it was busy; carried out as soon as nothing waits. */
    @Nullable
    LifecycleCommand parting;

    /** Written by many threads without synchronization: {@link Passivation} can bear a value that is a little wrong. */
    private long lastUsedNanos;

    private int uses;
    /** {@link #uses} when the mailbox was emptied last, less the requests in the stash: the difference is about how many requests wait now. */
    private int usesWhenTaken;

    /** It has failed, and handled nothing since. */
    boolean hasFailed;

    /** The entity is being read for a wake-up or an internal query, and is activated only if it turns out to have work. */
    boolean isProbing;

    /** It is time for something that it wants to be reminded of, or owes others. */
    enum Wake {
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
        Runnable refusal = () -> entities.admission().overloaded(delivery, entities.mostWaiting());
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
    void comesAgain() {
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
    int waitingRequests() {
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
            shard.lifecycle().end(this, broken);
        }
    }

    void dispatch(Object message) {
        ThreadProgress.beginInput(this);
        if (shard.isOver()) {
            shard.lifecycle().end(this, new IllegalStateException("its shard has stopped"));
            if (message instanceof Delivery delivery) {
                entities.admission().undelivered(delivery);
            }
        } else if (message instanceof Report report) {
            heed(report);
        } else if (message instanceof Listed listed) {
            go(listed);
        } else {
            switch (state) {
                case ABSENT -> shard.lifecycle().begin(this, message);
                case PRESENT -> handleInOrder(message);
                case ENTERING, READING, WRITING, FORGETTING -> await(message);
                case DOWN -> shard.lifecycle().stayDown(this, message);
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
            shard.lifecycle().comeNearer(this, report);
        } else if (report.result() == Result.FAILED) {
            shard.lifecycle().lost(this, report.reason());
        } else if (state == State.FORGETTING) {
            shard.lifecycle().erased(this);
        } else if (state == State.WRITING) {
            state = State.PRESENT;
            try {
                written(report);
            } catch (EntityFailure failure) {
                shard.lifecycle().startAgain(this, failure);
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
    void worked() {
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
                entities.admission().overloaded(delivery, backlog.size());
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
                    entities.admission()::expired,
                    nowNanos);
            backlog.add(delivery, nowNanos);
            later(Backlog.TICK, backlog); // The backlog is its own tick message, so stale ticks are ignored.
        }
        backlog.block(String.valueOf(wait.getMessage()), wait.isErasure(), wait::isOver);
    }

    private void handle(Object message) {
        try {
            if (message == Wake.INSTANCE && present().mayAct()) {
                present().relaying().wake();
            } else if (message == Wake.INSTANCE) {
                comesAgain(); // when its node has a lease
            } else if (message == LifecycleCommand.LEAVE || message == LifecycleCommand.MAKE_ROOM) {
                shard.lifecycle().part(this, (LifecycleCommand) message);
            } else {
                present().handle(message);
                if (state == State.PRESENT) {
                    worked();
                }
            }
        } catch (EntityFailure failure) {
            shard.lifecycle().startAgain(this, failure);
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
            entities.admission().overloaded((Delivery) message, waiting.requests());
        }
    }

    /** Answers everybody who waits. */
    void dismiss(Consumer<Delivery> answer) {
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

    EntityInstance present() {
        if (instance == null) {
            throw new AssertionError(label() + " is " + state + " without an instance");
        }
        return instance;
    }
}
