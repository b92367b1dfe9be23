package dev.muster.sharding.entity;

import dev.muster.membership.NodeLease;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.behavior.PutOff;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.delivery.Delivery;
import dev.muster.sharding.delivery.ReplyTo;
import dev.muster.sharding.delivery.SettledKey;
import dev.muster.sharding.delivery.Verdict;
import dev.muster.sharding.entity.MessageRelay.Unanswered;
import dev.muster.sharding.entity.RunningTimers.Fired;
import dev.muster.sharding.observation.Activity;
import dev.muster.sharding.observation.Step.Result;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.observation.TypeObserver;
import dev.muster.sharding.storage.Storage;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One instance of an entity at work: decodes requests, feeds the behavior, carries out its outputs, encodes answers. A failure of the
 * user's code leaves it as {@link EntityFailure}, after which the activation makes the entity start again; the message that caused it is
 * gone by then, so it cannot do so twice.
 *
 * <p>An entity does nothing while its node has no lease, as it may live elsewhere already: requests are refused, timers and pipes
 * wait. When the lease ends while it is at work, what it decides is void, and it starts again from what is stored; only what the journal
 * has taken is answered, as nobody else could have written it.
 *
 * <p>Not thread safe: the entity's activation owns it.
 */
final class EntityInstance implements Output.Handler, Storage.Instance {
    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);
    /** How long what an entity tells itself waits when its node has no lease. */
    private static final Duration PAUSE = Duration.ofMillis(100);
    /** How long it waits when what it leads to cannot be stored yet. A rollout takes minutes. */
    static final Duration LONG_PAUSE = Duration.ofSeconds(5);

    private final Hosting hosting;
    private final EntityBehavior behavior;
    private final Activation activation;
    private final Storage storage;
    private final ShardingTallies tallies;
    private final NodeLease lease;
    private final TypeObserver observer;
    private ReplyTo asker = ReplyTo.NOBODY;
    private @Nullable Class<?> asked;
    /** The message in hand, as it came: a {@link Delivery}, {@link Fired} or {@link Piped}. */
    private @Nullable Object message;
    /** Begins the write that the outputs in hand end with. */
    private Storage.@Nullable Write write;

    private Watched watched = Watched.NOT;

    private @Nullable Throwable failure;
    /** Null as long as it never had one, as most entities; so are the next two. */
    private @Nullable RunningTimers timers;
    /** What it remembers beside its state, and sends to others. */
    private @Nullable MessageRelay relay;
    /** What is to be answered later. */
    private @Nullable PutOff putOff;
    /** Nothing is left of the entity that this was. */
    private boolean isForgotten;

    /** A pipe's request, the instance that began the pipe, and its trace context. */
    record Piped(@Nullable EntityInstance from, Supplier<Object> request, String trace) {}

    /** What is in hand when it only stores what has become of messages. */
    private enum Settlement {
        INSTANCE
    }

    /** The user's code failed; the entity starts again from its stored state. */
    static final class EntityFailure extends RuntimeException {
        private static final long serialVersionUID = 1L;

        EntityFailure(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    EntityInstance(Activation activation, LocalEntities entities, Storage storage) {
        this.hosting = entities.hosting();
        this.activation = activation;
        this.storage = storage;
        this.tallies = entities.tallies();
        this.lease = entities.lease();
        this.observer = entities.observer();
        this.behavior = hosting.open(activation.entityId());
    }

    @Override
    public EntityBehavior behavior() {
        return behavior;
    }

    @Override
    public @Nullable LedgerKeeper keeper() {
        return relay == null ? null : relay.keeper();
    }

    @Override
    public void forgetLedger() {
        relay = null;
    }

    @Override
    public LedgerKeeper keeping() {
        return relaying().keeper();
    }

    private MessageRelay relaying() {
        if (relay == null) {
            relay = new MessageRelay(this, activation, hosting);
        }
        return relay;
    }

    Watched watched() {
        return watched;
    }

    /** It begins to read what is stored, because of a request with a trace context. */
    void recovers(String trace) {
        watched = Watched.of(observer.recover(activation.entityId(), trace));
    }

    /** Has the entity's code decide on a request, which lasts until that is answered. */
    <T> T decide(Class<?> request, String trace, Supplier<T> code) {
        return watch(observer.handle(activation.entityId(), request, trace)).run(code);
    }

    private Watched watch(@Nullable Activity activity) {
        watched = Watched.of(activity);
        return watched;
    }

    /** What it was at is over. */
    void unwatch(Result result, @Nullable Throwable cause) {
        if (watched != Watched.NOT) {
            watched.end(result, cause);
            watched = Watched.NOT;
        }
    }

    /** Whether this node has a lease now. */
    boolean mayAct() {
        return lease.isValid();
    }

    /** Takes a request, or what the entity has sent itself; ignores anything else. */
    void handle(Object next) {
        if (next instanceof Delivery delivery) {
            deliver(delivery);
        } else if (next instanceof Fired fired) {
            fired(fired);
        } else if (next instanceof Piped piped) {
            piped(piped);
        } else if (relay != null && lease.isValid()) {
            relay.handle(next);
        } else if (relay != null) {
            activation.later(PAUSE, next);
        }
    }

    /** Stores what has become of messages since the last write. False if there is nothing to store, or it cannot be stored now. */
    boolean settles() {
        if (relay == null
                || !relay.hasNews()
                || !lease.isValid()
                || !hosting.abilities().includeMessages()) {
            return false;
        }
        react(Settlement.INSTANCE, behavior.remember());
        return activation.isWriting();
    }

    /** Carries out what an answer to a message leads to. */
    void react(Object inHand, List<Output> outputs) {
        begin(inHand, ReplyTo.NOBODY, null);
        carryOut(outputs);
    }

    /** It is time for what the entity wants to be reminded of, or owes others. Without a lease it comes again. */
    void wake() {
        if (lease.isValid()) {
            relaying().wake();
        } else {
            activation.comesAgain();
        }
    }

    /** It leaves memory in good order, and need not come back for what is done. */
    void rests() {
        if (relay != null && lease.isValid()) {
            relay.rests();
        }
    }

    /** The agenda of the shard has the entity come then. */
    void listed(long wakeMillis) {
        if (relay != null) {
            relay.listed(wakeMillis);
        }
    }

    private void deliver(Delivery delivery) {
        if (!lease.isValid()) {
            refuse(delivery.replyTo(), "nothing was done");
            return;
        }
        if (delivery.key() instanceof SettledKey key) {
            if (relay == null || relay.keeper().isSettled(key)) {
                delivery.replyTo().fail(Verdict.FORGOTTEN, Verdict.HANDLED);
            } else {
                delivery.replyTo().fail(Verdict.REJECTED, "not yet");
            }
            return;
        }
        begin(delivery, delivery.replyTo(), null);
        String refusal = behavior.refusal();
        if (refusal != null) {
            tallies.overloads.increment();
            answered().fail(Verdict.OVERLOADED, refusal);
            return;
        }
        Object request;
        try {
            request = delivery.request() instanceof Encoded encoded
                    ? hosting.protocol().request(encoded)
                    : delivery.request();
        } catch (NotYet unknown) {
            postpone(unknown);
            return;
        } catch (UnserializableMessage malformed) {
            if (hosting.rollout().isUnderWay()) { // the other release's constructor has taken it
                postpone(new NotYet(text(malformed), malformed));
                return;
            }
            tallies.unserializableMessages.increment();
            answered().fail(Verdict.UNSERIALIZABLE, text(malformed));
            return;
        }
        if (delivery.key() != null) {
            if (!hosting.abilities().includeAnswers()) {
                postpone(new NotYet("a member is of a release without once(...)"));
                return;
            }
            if (keeping().settles(delivery, request, System.currentTimeMillis())) {
                answered();
                return;
            }
        }
        begin(delivery, delivery.replyTo(), request.getClass());
        Activity activity = observer.handle(activation.entityId(), request.getClass(), delivery.trace());
        if (activity == null) {
            carryOut(receive(request));
            return;
        }
        if (delivery.request() instanceof Encoded encoded) {
            activity.hasBytes(encoded.cbor().size());
        }
        carryOut(watch(activity).run(() -> receive(request)));
    }

    private List<Output> receive(Object request) {
        return relay != null && relay.keeper().isInHand() ? behavior.receiveOnce(request) : behavior.receive(request);
    }

    private void fired(Fired fired) {
        if (timers == null || !timers.has(fired)) {
            return;
        }
        if (!lease.isValid()) {
            timers.arm(fired, PAUSE);
            return;
        }
        timers.fired(fired);
        begin(fired, ReplyTo.NOBODY, fired.request().getClass());
        carryOut(decide(fired.request().getClass(), TraceContext.NONE, () -> behavior.receive(fired.request())));
    }

    /** What an entity has begun before it was erased must not come to the one that has its id now. */
    private void piped(Piped piped) {
        if (piped.from() != null && piped.from().isForgotten) {
            tallies.undelivered.increment();
            return;
        }
        if (!lease.isValid()) {
            activation.later(PAUSE, piped);
            return;
        }
        begin(piped, ReplyTo.NOBODY, null);
        carryOut(decide(Piped.class, piped.trace(), () -> behavior.receivePiped(piped.request())));
    }

    void written() {
        if (relay != null) {
            relay.keeper().written();
        }
        watched.written();
        perform(watched.run(behavior::written));
        if (relay != null && lease.isValid()) {
            relay.send();
        }
    }

    /** Answers whoever had the entity erased. */
    void forgotten() {
        isForgotten = true;
        perform(behavior.written());
    }

    /** Tells the entity that it is in memory; returns the failure if its code throws. */
    @Nullable
    Throwable activate() {
        begin(null, ReplyTo.NOBODY, null);
        watched.run(behavior::activate).forEach(output -> output.handledBy(this));
        unwatch(Result.SUCCESS, null);
        return failure;
    }

    void passivate() {
        begin(null, ReplyTo.NOBODY, null);
        behavior.passivate().forEach(output -> output.handledBy(this));
        if (failure != null) {
            LOG.warn("{} failed as it left memory", activation.label(), failure);
        }
    }

    /** Answers the request in hand with a failure of the journal. */
    void writeFailed(String what, Throwable cause) {
        tallies.failedWrites.increment();
        unwatch(Result.FAILED, cause);
        answered().fail(Verdict.WRITE_FAILED, activation.label() + ": " + what + ": " + text(cause));
    }

    /** Whether a timer runs. May be read by any thread, which may be told what was. */
    boolean hasTimers() {
        RunningTimers present = timers;
        return present != null && !present.isEmpty();
    }

    /** Whether the answer to a message is to come soon, after which the next one can go. May be read by any thread, which may be told what was. */
    boolean isSending() {
        MessageRelay present = relay;
        return present != null && present.isSending();
    }

    ShardingTallies tallies() {
        return tallies;
    }

    /** The messages that it has stored, and that are not answered yet. May be called by any thread. */
    Unanswered unanswered() {
        MessageRelay present = relay;
        return present == null ? Unanswered.NONE : present.unanswered();
    }

    /** Ends the entity's timers, and lets those ask again whom it wanted to answer later. */
    void close() {
        unwatch(Result.FAILED, null);
        if (relay != null) {
            relay.close();
        }
        if (putOff != null) {
            putOff.end();
        }
        if (timers != null) {
            timers.cancelAll();
        }
    }

    /** The failure that makes the entity start again. */
    EntityFailure restart(Throwable cause) {
        return new EntityFailure(activation.label() + " failed and starts again from its stored state", cause);
    }

    @Override
    public void reply(Output.Reply output) {
        unwatch(Result.SUCCESS, null);
        ReplyTo answered = answered();
        if (asked != null) {
            answered.reply(asked, output.value());
        }
    }

    @Override
    public void reject(Output.Reject output) {
        unwatch(Result.REJECTED, null);
        answered().fail(Verdict.REJECTED, output.reason());
    }

    @Override
    public void later(Output.Later output) {
        unwatch(Result.SUCCESS, null);
        if (message instanceof Delivery delivery && asked != null) {
            if (putOff == null) {
                putOff = new PutOff(behavior);
            }
            putOff.add(output.replies(), delivery, asked);
        }
        answered();
    }

    @Override
    public void fail(Output.Fail output) {
        failure = output.cause();
        tallies.failures.increment();
        unwatch(Result.FAILED, failure);
        Verdict verdict = failure instanceof UnserializableMessage ? Verdict.UNSERIALIZABLE : Verdict.ENTITY_FAILED;
        answered().fail(verdict, activation.label() + " failed: " + text(failure));
    }

    @Override
    public void persist(Output.Persist output) {
        write();
    }

    @Override
    public void save(Output.Save output) {
        write();
    }

    @Override
    public void remember(Output.Remember output) {
        write();
    }

    @Override
    public void forget(Output.Forget output) {
        storage.erase();
        activation.forgets();
    }

    @Override
    public void schedule(Output.Schedule output) {
        arm(new Fired(output.key(), output.request(), null), output.delay());
    }

    @Override
    public void repeat(Output.Repeat output) {
        arm(new Fired(output.key(), output.request(), output.period()), output.period());
    }

    @Override
    public void cancel(Output.Cancel output) {
        if (timers != null) {
            timers.cancel(output.key());
        }
    }

    @Override
    public void pipe(Output.Pipe output) {
        Activity wait = watched.pipes();
        Consumer<Supplier<Object>> home = request -> {
            if (wait != null) {
                wait.end(Result.SUCCESS, null);
            }
            if (!activation.tell(new Piped(this, request, Activity.contextOf(wait)))) {
                tallies.undelivered.increment();
            }
        };
        Watched.of(wait).run(() -> {
            output.source().accept(home); // a workflow calls its service here
            return home;
        });
    }

    @Override
    public void send(Output.Send output) {
        output.message().run();
    }

    private void arm(Fired fired, Duration delay) {
        if (timers == null) {
            timers = new RunningTimers(activation);
        }
        timers.arm(fired, delay);
    }

    private void begin(@Nullable Object inHand, ReplyTo from, @Nullable Class<?> request) {
        message = inHand;
        asker = from;
        asked = request;
    }

    /** Whoever asked, who is forgotten with that: an idle entity must not hold what it said last. */
    private ReplyTo answered() {
        ReplyTo answered = asker;
        asker = ReplyTo.NOBODY;
        message = null;
        if (relay != null) {
            relay.keeper().putDown();
        }
        return answered;
    }

    /** What the message in hand asks for cannot be done yet, and nothing was: it comes again. */
    private void postpone(NotYet reason) {
        unwatch(Result.REFUSED, null);
        Object postponed = message;
        ReplyTo sender = answered();
        if (postponed instanceof Delivery delivery) {
            sender.notYet(
                    delivery,
                    activation.label() + " cannot do this yet: " + reason.getMessage()
                            + (reason.isBusy() ? "" : "; probably a new release is being rolled out"));
        } else if (postponed instanceof Fired fired && fired.period() == null) {
            arm(fired, LONG_PAUSE);
        } else if (postponed instanceof Piped piped) {
            behavior.awaitPipe();
            activation.later(LONG_PAUSE, piped);
        } else if (postponed instanceof MessageRelay.Reaction) {
            activation.later(LONG_PAUSE, postponed);
        }
    }

    private void refuse(ReplyTo from, String outcome) {
        tallies.fenced.increment();
        from.fail(Verdict.NOT_OWNER, activation.label() + " " + Admission.NOT_SERVED + outcome);
    }

    private void carryOut(List<Output> outputs) {
        if (!lease.isValid()) {
            unwatch(Result.REFUSED, null);
            refuse(answered(), "what it did is void");
            throw restart(new IllegalStateException("its node lost its lease while it was at work"));
        }
        perform(outputs);
    }

    /** Encodes first what is to be written, so that nothing has been done when that is not possible. */
    private void perform(List<Output> outputs) {
        try {
            write = WriteEncoding.of(outputs.get(outputs.size() - 1), hosting, this, storage);
            outputs.forEach(output -> output.handledBy(this));
        } catch (LedgerKeeper.AnswerFailed failed) {
            fail(new Output.Fail(failed.failure()));
        } catch (NotYet reason) {
            behavior.withdraw();
            if (putOff != null) {
                putOff.withdraw();
            }
            postpone(reason);
            if (relay != null && reason.isBusy()) {
                relay.send(); // what it waits for may need a question
            }
        } catch (RuntimeException | AssertionError thrown) { // by a future that the user's code gave to a pipe
            fail(new Output.Fail(thrown));
        }
        if (failure != null) {
            throw restart(failure);
        }
    }

    private void write() {
        Storage.Write encoded = write;
        if (encoded == null) {
            throw new AssertionError(activation.label() + " writes what was not encoded");
        }
        write = null;
        watched.encoded(encoded.bytes());
        if (relay == null) {
            encoded.begin().run();
        } else {
            relay.write(encoded.begin());
        }
        activation.writes();
    }

    /** A failure in a sentence for whoever asked. */
    static String text(Throwable cause) {
        if (cause instanceof UnserializableMessage) {
            return String.valueOf(cause.getMessage());
        }
        return cause.getMessage() == null
                ? cause.getClass().getSimpleName()
                : cause.getClass().getSimpleName() + ": " + cause.getMessage();
    }
}
