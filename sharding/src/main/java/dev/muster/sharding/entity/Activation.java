package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.agenda.Agenda;
import dev.muster.sharding.agenda.AgendaActor;
import dev.muster.sharding.behavior.Fatal;
import dev.muster.sharding.delivery.Delivery;
import dev.muster.sharding.entity.EntityInstance.EntityFailure;
import dev.muster.sharding.entity.MessageRelay.Unanswered;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.passivation.EvictionEntry;
import dev.muster.sharding.passivation.Passivation;
import dev.muster.sharding.passivation.Resident;
import dev.muster.sharding.storage.Storage;
import dev.muster.sharding.storage.Storage.Report;
import dev.muster.sharding.storage.Storage.Result;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One entity on its owner, with its mailbox. It is no actor, which is why it costs little.
 *
 * <pre>
 *           a request              read                persist, save              written
 *   ABSENT -----------&gt; READING ---------&gt; PRESENT -------------------&gt; WRITING ----------&gt; PRESENT
 *     ^                    |                  |  \                         |
 *     +--- failed ---------+---- LEAVE -------+   \ fails: READING again   +--- failed: ABSENT
 *     +--- over: DOWN &lt;--- failed again and again -'
 * </pre>
 *
 * <p>An entity that is to be erased is FORGETTING until nothing is left of it, and ABSENT then.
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
    private State state = State.ABSENT;
    private @Nullable EntityInstance host;
    private Storage storage = Storage.NONE;
    private @Nullable EvictionEntry<Activation> entry;
    private @Nullable Stash waiting;
    /** The command to leave memory that came while it was busy; carried out as soon as nothing waits. */
    private @Nullable LifecycleCommand parting;

    /** Written by many threads without synchronization: {@link Passivation} can bear a value that is a little wrong. */
    private long lastUsedNanos;

    private int uses;
    /** {@link #uses} when the mailbox was emptied last, less the requests in the stash: the difference is about how many requests wait now. */
    private int usesWhenTaken;

    /** It has failed, and handled nothing since. */
    private boolean hasFailed;

    /** It is time for something that it wants to be reminded of, or owes others. */
    private enum Wake {
        INSTANCE
    }

    /** It is on the agenda of its shard, so the write may begin; or it could not be put there. */
    private record Listed(
            Storage from,
            long wakeMillis,
            Runnable write,
            @Nullable Throwable failure) {}

    private enum State {
        ABSENT,
        ENTERING,
        READING,
        PRESENT,
        WRITING,
        FORGETTING,
        DOWN
    }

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
                        new AgendaActor.Enter(
                                id, wakeMillis, failure -> tell(new Listed(from, wakeMillis, write, failure))),
                        ActorRef.noSender());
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

    /** What others owe it an answer to; null if nothing. For any thread. */
    public @Nullable UnansweredMessages unanswered() {
        EntityInstance present = host;
        Unanswered unanswered = present == null ? Unanswered.NONE : present.unanswered();
        return unanswered.count() == 0
                ? null
                : new UnansweredMessages(
                        id,
                        unanswered.count(),
                        Instant.ofEpochMilli(TimeUnit.MICROSECONDS.toMillis(unanswered.oldestMicros())));
    }

    /** While a timer runs, the entity is in use: its request would be lost with it. */
    @Override
    public long lastUsedNanos() {
        EntityInstance present = host;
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
        EntityInstance present = host;
        return (state == State.PRESENT || state == State.WRITING)
                && present != null
                && !present.behavior().hasPipes()
                && !present.isSending();
    }

    @Override
    void takes() {
        usesWhenTaken = uses - (waiting == null ? 0 : waiting.requests());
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
        } catch (Throwable broken) { // else nobody would ever run it again
            LOG.error("[{}] could not take a message", label(), Fatal.survived(broken));
            end(broken);
        }
    }

    private void dispatch(Object message) {
        if (shard.isOver()) {
            end(new IllegalStateException("its shard has stopped"));
            if (message instanceof Delivery delivery) {
                entities.admission().undelivered(delivery);
            }
        } else if (message instanceof Report report) {
            heed(report);
        } else if (message instanceof Listed listed) {
            go(listed);
        } else {
            switch (state) {
                case ABSENT -> begin(message);
                case PRESENT -> handle(message);
                case ENTERING, READING, WRITING, FORGETTING -> await(message);
                case DOWN -> stayDown(message);
            }
        }
    }

    /** Only a request brings an entity into memory, or {@link LifecycleCommand#COME} unless its shard is about to stop. */
    private void begin(Object message) {
        if (message instanceof Delivery delivery) {
            Throwable failure = start(delivery.trace());
            if (failure == null) {
                dispatch(delivery);
            } else {
                entities.admission().notStarted(delivery, failure);
            }
        } else if (message == Wake.INSTANCE && !shard.isLeaving()) {
            if (start() == null) {
                dispatch(message);
            }
        } else if (message == LifecycleCommand.COME && !shard.isLeaving()) {
            start();
        } else if (message instanceof EntityInstance.Piped) {
            entities.tallies().undelivered.increment();
        }
    }

    /** Starts the entity, or stays down; the failure if it failed at once. */
    private @Nullable Throwable start() {
        return start(TraceContext.NONE);
    }

    /** The same because of a request with a trace context. */
    private @Nullable Throwable start(String trace) {
        Failures failures = entities.backoffs().of(id);
        long nowNanos = System.nanoTime();
        if (!failures.isDue(nowNanos)) {
            goDown(failures, nowNanos, shard.isRemembered() ? LifecycleCommand.COME : LifecycleCommand.GET_UP);
            return null;
        }
        hasFailed = failures.inRow() > 0;
        entry = entities.arrived(this);
        if (!shard.isRemembered()) {
            return restore(trace);
        }
        state = State.ENTERING;
        shard.ownerActor().tell(new RememberedEntitiesActor.Enter(this), ActorRef.noSender());
        return null;
    }

    /** Begins a new instance with what is stored. */
    private @Nullable Throwable restore(String trace) {
        EntityInstance instance;
        try {
            storage = entities.storageFor(this, shard.ownerActor());
            instance = new EntityInstance(this, entities, storage);
        } catch (Throwable broken) { // whatever the user's constructor throws
            return failed(Fatal.survived(broken));
        }
        host = instance;
        if (storage == Storage.NONE) {
            return activate(instance);
        }
        state = State.READING;
        instance.recovers(trace);
        if (instance.mayAct()) {
            storage.read(instance);
        } else {
            tell(new Report(storage, Result.FAILED, new NotOwner("its node has no lease")));
        }
        return null;
    }

    private @Nullable Throwable activate(EntityInstance instance) {
        state = State.PRESENT;
        Throwable failure = instance.activate();
        return failure == null ? null : failed(failure);
    }

    /** It could not start. A remembered entity tries again by itself, others with the next request. */
    private Throwable failed(Throwable cause) {
        if (hasFailed || cause instanceof NotOwner) {
            LOG.warn("{} could not start: [{}]", label(), cause.toString());
        } else { // the stack is worth its lines once
            LOG.warn("{} could not start", label(), cause);
        }
        if (cause instanceof NotOwner && !shard.isRemembered()) {
            comesAgain();
            leave(); // that was no failure of the entity's
        } else {
            giveUp();
        }
        return cause;
    }

    private void giveUp() {
        long nowNanos = System.nanoTime();
        Failures failures = entities.backoffs().failed(id, nowNanos);
        comesAgain();
        leave();
        if (shard.isRemembered() && !shard.isLeaving()) {
            goDown(failures, nowNanos, LifecycleCommand.COME);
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
            Throwable failure = comeNearer(report);
            if (failure != null) {
                dismiss(waiter -> entities.admission().notStarted(waiter, failure));
            }
        } else if (report.result() == Result.FAILED) {
            lost(present(), report);
        } else if (state == State.FORGETTING) {
            erased(present());
        } else if (state == State.WRITING) {
            state = State.PRESENT;
            try {
                written(present(), report);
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
            present().listed(listed.wakeMillis());
            listed.write().run();
        } else {
            heed(new Report(storage, Result.REFUSED, listed.failure()));
        }
    }

    private @Nullable Throwable comeNearer(Report report) {
        if (report.result() != Result.DONE) {
            return failed(report.reason());
        }
        return state == State.ENTERING ? restore(TraceContext.NONE) : activate(present());
    }

    private void written(EntityInstance instance, Report report) {
        if (report.result() == Result.REFUSED) {
            instance.writeFailed(storage.name() + " refused the write", report.reason());
            throw instance.restart(report.reason());
        }
        instance.written();
        storage.settled(instance);
        worked();
    }

    /** Nothing is stored any more; then it must not come back by itself, either. */
    private void erased(EntityInstance instance) {
        if (storage != Storage.NONE && shard.isRemembered()) {
            storage.close();
            storage = Storage.NONE;
            shard.ownerActor().tell(new RememberedEntitiesActor.Forget(this), ActorRef.noSender());
            return;
        }
        try {
            instance.forgotten();
        } catch (EntityFailure failure) { // its caller knows
            LOG.warn("[{}] is erased, but could not say so", label(), failure.getCause());
        }
        next(Agenda.NEVER);
        worked();
        makeWay();
    }

    /** Those who wait, if any, find the entity as it was at first. */
    private void makeWay() {
        LifecycleCommand command = parting;
        leave();
        if (waiting == null || waiting.requests() == 0) {
            waiting = null;
            return;
        }
        parting = command;
        Throwable failure = start();
        if (failure != null) {
            dismiss(waiter -> entities.admission().notStarted(waiter, failure));
        }
    }

    /** A failure that comes after this is not in a row with those before. */
    private void worked() {
        if (hasFailed) {
            hasFailed = false;
            entities.backoffs().forget(id);
        }
    }

    /** It is not known what is stored, and this node may not be the owner any more: the entity leaves memory. */
    private void lost(EntityInstance instance, Report report) {
        String store = storage == Storage.NONE ? "the list of remembered entities" : storage.name();
        LOG.warn(
                "[{}] leaves memory: {} failed: [{}]",
                label(),
                store,
                report.reason().toString());
        if (isWriting()) {
            instance.writeFailed(store + " failed the write", report.reason());
        }
        giveUp();
        dismiss(entities.admission()::undelivered);
    }

    private void goOn() {
        for (Object next = nextWaiting(); next != null; next = nextWaiting()) {
            dispatch(next);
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

    private void handle(Object message) {
        EntityInstance instance = present();
        try {
            if (message == Wake.INSTANCE) {
                instance.wake();
            } else if (message == LifecycleCommand.LEAVE || message == LifecycleCommand.MAKE_ROOM) {
                part(instance, (LifecycleCommand) message);
            } else {
                instance.handle(message);
                if (state == State.PRESENT) {
                    worked();
                }
            }
        } catch (EntityFailure failure) {
            startAgain(failure);
        }
    }

    private void part(EntityInstance instance, LifecycleCommand command) {
        parting = null;
        if (command == LifecycleCommand.MAKE_ROOM && entry != null && entities.takesBack(entry)) {
            return;
        }
        parting = command;
        if (instance.settles()) { // it leaves once that is written
            return;
        }
        parting = null;
        instance.rests();
        instance.passivate();
        shard.forget(this);
        leave();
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

    private void startAgain(EntityFailure failure) {
        LOG.warn("{}", failure.getMessage(), failure.getCause());
        long nowNanos = System.nanoTime();
        Failures failures = entities.backoffs().failed(id, nowNanos);
        hasFailed = true;
        comesAgain();
        if (failures.isDue(nowNanos)) {
            release();
            Throwable again = restore(TraceContext.NONE);
            if (again != null) {
                dismiss(waiter -> entities.admission().notStarted(waiter, again));
            }
        } else {
            leave();
            if (!shard.isLeaving()) {
                goDown(failures, nowNanos, LifecycleCommand.COME);
            }
            dismiss(entities.admission()::down);
        }
    }

    /** Stays down for as long as its failures demand, and then gets the command {@code then}. */
    private void goDown(Failures failures, long nowNanos, LifecycleCommand then) {
        state = State.DOWN;
        later(Duration.ofNanos(Math.max(1, failures.startsAtNanos() - nowNanos)), then);
    }

    private void stayDown(Object message) {
        if (message instanceof Delivery delivery) {
            entities.admission().down(delivery);
        } else if (message == Wake.INSTANCE) {
            comesAgain();
        } else if (message instanceof LifecycleCommand) {
            state = State.ABSENT;
            begin(message);
        }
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
    private void dismiss(Consumer<Delivery> answer) {
        Stash left = waiting;
        waiting = null;
        if (left != null) {
            left.empty(answer);
        }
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
        if (host != null) {
            host.close();
        }
        host = null;
        storage.close();
        storage = Storage.NONE;
    }

    /** Ends at once, whatever it did. */
    private void end(Throwable cause) {
        if (isWriting()) {
            present().writeFailed("it ended while it wrote", cause);
        }
        leave();
        dismiss(entities.admission()::undelivered);
    }

    private EntityInstance present() {
        if (host == null) {
            throw new AssertionError(label() + " is " + state + " without an instance");
        }
        return host;
    }
}
