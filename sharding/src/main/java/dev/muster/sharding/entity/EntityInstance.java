package dev.muster.sharding.entity;

import dev.muster.membership.NodeLease;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.behavior.PutOff;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.entity.RunningTimers.Fired;
import dev.muster.sharding.observation.Activity;
import dev.muster.sharding.observation.Step.Result;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.Verdict;
import dev.muster.sharding.storage.Storage;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One instance of an entity, from its recovery until it fails or is passivated. It holds the input being handled, carries
 * out the behavior's outputs for that input, and answers the caller. A failure of user code is thrown as
 * {@link EntityFailure}, and the activation then restarts the entity. The input that caused the failure has been
 * discarded by then, so it cannot fail the entity twice.
 *
 * <p>Calls go in one direction. {@link InputDispatcher} decides which handler an input runs, and calls this class. This
 * class calls the collaborators that own the state of each feature: {@link RunningTimers}, {@link MessageRelay},
 * {@link PutOff} and {@link Watched}. They are created on first use, because most entities need none of them. They never
 * run a handler themselves, but put an input into the activation's mailbox.
 *
 * <p>An entity does nothing while its node has no lease, as it may live elsewhere already: requests are refused, timers and pipes
 * wait. When the lease ends while it is at work, what it decides is void, and it starts again from what is stored; only what the journal
 * has taken is answered, as nobody else could have written it.
 *
 * <p>Not thread safe: the entity's activation owns it.
 */
final class EntityInstance implements Output.Handler, Storage.Instance {
    private static final Logger LOG = OneLineLogger.of(Activation.class);

    private final LocalEntities entities;
    private final EntityBehavior behavior;
    private final Activation activation;
    private final Storage storage;
    private final NodeLease lease;
    /** The message in hand, as it came: a {@link Delivery}, whose sender may wait for an answer, or one of its own, such as {@link Fired}. */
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
    /** The latest input was a stored message, a reply to one or a reminder, which have their own back-off. */
    private boolean isHandlingStoredWork;

    EntityInstance(Activation activation, LocalEntities entities, Storage storage) {
        this.entities = entities;
        this.activation = activation;
        this.storage = storage;
        this.lease = entities.lease();
        this.behavior = entities.hosting().open(activation.entityId());
        behavior.handlers()
                .attach(
                        entities.hosting().protocol(),
                        () -> relay == null ? null : relay.keeper().reminders());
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

    @Nullable
    MessageRelay relay() {
        return relay;
    }

    MessageRelay relaying() {
        if (relay == null) {
            relay = new MessageRelay(activation, entities.hosting());
        }
        return relay;
    }

    @Nullable
    RunningTimers timers() {
        return timers;
    }

    Activation activation() {
        return activation;
    }

    boolean isForgotten() {
        return isForgotten;
    }

    boolean isHandlingStoredWork() {
        return isHandlingStoredWork;
    }

    /** It begins to read what is stored, because of a request with a trace context. */
    void recovers(String trace) {
        watched = Watched.of(entities.observer().recover(activation.entityId(), trace));
    }

    /** Has the entity's code decide on a request, which lasts until that is answered. */
    <T> T decide(Class<?> request, String trace, Supplier<T> code) {
        watched = Watched.of(entities.observer().handle(activation.entityId(), request, trace));
        return watched.run(code);
    }

    /** What it was at is over. */
    void unwatch(Result result, @Nullable Throwable cause) {
        if (watched != Watched.NOT) {
            watched.end(result, cause);
            watched = Watched.NOT;
        }
    }

    /** Returns whether the input being handled is an ask or a tell. */
    private boolean isHandlingCaller() {
        return message instanceof Delivery delivery && delivery.isFromCaller();
    }

    /** Whether this node has a lease now. */
    boolean mayAct() {
        return lease.isValid();
    }

    /** Carries out what a message leads to that is no {@link Delivery}, so that nobody waits for it. */
    void react(Object inHand, List<Output> outputs) {
        message = inHand;
        carryOut(outputs);
    }

    /** Runs the handler of an admitted request, and carries out its outputs. */
    void handleRequest(Delivery delivery, Object request) {
        message = delivery;
        Activity activity = entities.observer().handle(activation.entityId(), request.getClass(), delivery.trace());
        if (activity == null) {
            carryOut(receive(request));
            return;
        }
        if (delivery.request() instanceof Encoded encoded) {
            activity.hasBytes(encoded.cbor().size());
        }
        watched = Watched.of(activity);
        carryOut(watched.run(() -> receive(request)));
    }

    private List<Output> receive(Object request) {
        return relay != null && relay.keeper().isInHand() ? behavior.receiveOnce(request) : behavior.receive(request);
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

    /** Tells the entity that it has come into memory, or leaves it; returns the failure if its code throws. */
    @Nullable
    Throwable run(Function<EntityBehavior, List<Output>> code) {
        message = null;
        watched.run(() -> code.apply(behavior)).forEach(output -> output.handledBy(this));
        unwatch(Result.SUCCESS, null);
        return failure;
    }

    /** Answers the request in hand with a failure of the journal. */
    void writeFailed(String what, Throwable cause) {
        entities.tallies().failedWrites.increment();
        unwatch(Result.FAILED, cause);
        backOff(cause);
        answered().fail(Verdict.WRITE_FAILED, activation.label() + ": " + what + ": " + Refusals.text(cause));
    }

    /** Whether a timer runs. May be read by any thread, which may be told what was. */
    boolean hasTimers() {
        RunningTimers present = timers;
        return present != null && !present.isEmpty();
    }

    /** Whether a pipe is under way, or a message after whose answer the next can go. May be read by any thread, which may be told what was. */
    boolean isBusy() {
        MessageRelay present = relay;
        return behavior.hasPipes() || (present != null && present.isSending());
    }

    /** Ends the entity's timers, and lets those ask again whom it wanted to answer later. */
    void close() {
        behavior.onStopped();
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

    @Override
    public void reply(Output.Reply output) {
        unwatch(Result.SUCCESS, null);
        Object inHand = message;
        ReplyTo answered = answered();
        if (inHand instanceof Delivery delivery && !answered.isTold()) {
            answered.reply(asked(delivery), output.value());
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
        if (message instanceof Delivery delivery) {
            if (putOff == null) {
                putOff = new PutOff(behavior);
            }
            putOff.add(output.replies(), delivery, asked(delivery));
        }
        answered();
    }

    @Override
    public void fail(Output.Fail output) {
        if (failure != null) { // Only the last failure is logged by the restart.
            LOG.warn("{} failed", activation.label(), failure);
        }
        failure = output.cause();
        backOff(failure);
        entities.tallies().failures.increment();
        unwatch(Result.FAILED, failure);
        Verdict verdict = failure instanceof UnserializableMessage ? Verdict.UNSERIALIZABLE : Verdict.ENTITY_FAILED;
        answered().fail(verdict, activation.label() + " failed: " + Refusals.text(failure));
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
        getOrCreateTimers().arm(new Fired(output.key(), output.request(), null), output.delay());
    }

    @Override
    public void repeat(Output.Repeat output) {
        getOrCreateTimers().arm(new Fired(output.key(), output.request(), output.period()), output.period());
    }

    @Override
    public void cancel(Output.Cancel output) {
        if (timers != null) {
            timers.cancel(output.key());
        }
    }

    @Override
    public void pipe(Output.Pipe output) {
        new NodePipeSink(this, activation, entities, watched.pipes()).open(output);
    }

    @Override
    public void send(Output.Send output) {
        output.message().run();
    }

    private RunningTimers getOrCreateTimers() {
        if (timers == null) {
            timers = new RunningTimers(activation);
        }
        return timers;
    }

    private void backOff(Throwable cause) {
        if (message instanceof Delivery delivery && delivery.key() instanceof SendKey key) {
            activation.recordFailedMessage(key);
        }
        if (relay != null) {
            relay.backOff(message, cause);
        }
    }

    private Class<?> asked(Delivery delivery) {
        return delivery.request() instanceof Encoded encoded
                ? entities.hosting().protocol().requestClass(encoded)
                : delivery.request().getClass();
    }

    /** Whoever asked, who is forgotten with that: an idle entity must not hold what it said last. */
    private ReplyTo answered() {
        ReplyTo answered = message instanceof Delivery delivery ? delivery.replyTo() : ReplyTo.NOBODY;
        message = null;
        if (relay != null) {
            relay.keeper().putDown();
        }
        return answered;
    }

    private void carryOut(List<Output> outputs) {
        if (!lease.isValid()) {
            isHandlingStoredWork = false;
            unwatch(Result.REFUSED, null);
            entities.refusals().fenced(answered(), activation.label(), "what it did is void");
            throw new EntityFailure(
                    activation, new IllegalStateException("its node lost its lease while it was at work"));
        }
        isHandlingStoredWork = message instanceof Delivery delivery
                ? !delivery.isFromCaller()
                : message instanceof Reminder || message instanceof MessageRelay.Reaction;
        perform(outputs);
    }

    /** Encodes first what is to be written, so that nothing has been done when that is not possible. */
    private void perform(List<Output> outputs) {
        try {
            write = WriteEncoding.of(
                    outputs.get(outputs.size() - 1), entities.hosting(), storage, this, watched, isHandlingCaller());
            for (int index = 0; index < outputs.size(); index++) {
                outputs.get(index).handledBy(this);
            }
        } catch (LedgerKeeper.AnswerFailed failed) {
            fail(new Output.Fail(failed.failure()));
        } catch (NotYet reason) {
            withdraw().awaitRollout(reason, relay);
        } catch (MustWait wait) {
            await(wait);
        } catch (Throwable thrown) { // Encoding runs user code, and so does starting a pipe.
            fail(new Output.Fail(thrown));
        }
        if (failure != null) {
            throw new EntityFailure(activation, failure);
        }
    }

    /** Postpones the current input, unless it would then block what it is waiting for. */
    private void await(MustWait wait) {
        LedgerKeeper keeper = keeping();
        if (message instanceof MessageRelay.Reaction reaction) {
            discardEffects();
            keeper.takes(relaying().defer(reaction));
            perform(behavior.remember());
        } else if (wait.isErasure()
                && message instanceof Delivery
                && !isHandlingCaller()
                && keeper.isInErasureCycle()) {
            discardEffects();
            perform(behavior.rejectOnce(activation.label()
                    + " cannot be erased, because its own stored messages are waiting for this erasure"));
        } else {
            withdraw().awaitMessages(wait, relaying());
        }
    }

    /** Undoes the handling of the current input, so that it can be tried again later. */
    private InputRetry withdraw() {
        discardEffects();
        unwatch(Result.REFUSED, null);
        Object input = message;
        answered();
        return new InputRetry(input, activation, behavior, timers);
    }

    private void discardEffects() {
        behavior.withdraw();
        if (putOff != null) {
            putOff.withdraw();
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
            relay.reminders().write(encoded.begin());
        }
        activation.writes();
    }
}
