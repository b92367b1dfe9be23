package dev.muster.entities.behavior;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.TellReservation;
import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.membership.threads.HeldEffects;
import dev.muster.sharding.Effect;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects the side effects that an entity's code requests while it runs, in addition to the effect that it returns:
 * messages, timers, pipes, and the outbox messages and reminders that are stored with its write. {@link EntityBehavior}
 * takes them when the code returns. Not thread safe, except for {@link #tryDeferSend} and {@link #removeDeferredSend}.
 */
public final class SideEffectCollector {
    /**
     * The thread that is running the entity's code. Another thread may read a stale value, but that value is never the
     * reading thread itself.
     */
    private @Nullable Object runningThread;
    /** Null until the code requests a side effect. */
    private @Nullable List<BehaviorOutput> outputs;
    /**
     * Whether the running handler has called persist, save or forget, in which case it must return that write as its
     * effect.
     */
    private boolean hasStartedWrite;

    private boolean isHandlerRunning;
    private boolean hasActedOutside;
    private boolean hasSentRequest;
    /** Whether a handler or its reply function is running, either of which may precede a write that fails. */
    private boolean isRepeatableCode;

    /** The writes of the latest handler to replicated data. Its reply function shares them, and so reads them. */
    private @Nullable HeldEffects heldEffects;

    /** The call for which the running handler has released those writes, if any. */
    private @Nullable String releasingCall;

    /** The queue in which the current request should wait for a deferred reply, if the handler chose one. */
    private @Nullable DeferredReplyQueue deferredReplyQueue;
    /** The entries that the running handler stores along with its events or state. Null until there is one. */
    private @Nullable AttachedEntries attachedEntries;

    /** The class of the latest request, for reports about blocked handlers. */
    private @Nullable Class<?> currentRequest;

    /** Null unless tells are waiting for the end of their handler or write. */
    private @Nullable TellReservation reservation;

    private InputSource inputSource = InputSource.CALLER;

    /** The size of the tells of the latest handler. */
    private long handlerTellBytes;

    /** Null until a tell has had no room. */
    private @Nullable TellBackPressure tellBackPressure;

    /** Who learns of it if a tell of the running code has no room. */
    public enum InputSource {
        /** The caller of the input, or Muster, which has stored it and repeats it. */
        CALLER,
        /** Nobody, but the input is a tell, so that its sender can be slowed down. */
        TELL,
        NOBODY
    }

    private static final class AttachedEntries {
        /** The list of events or the state to which the entries are attached. */
        private final Object write;

        private final List<DeliveryEntry> entries = new ArrayList<>();
        /** Whether the handler attached entries to more than one write, which is an error. */
        private boolean spansSeveralWrites;

        private AttachedEntries(Object write) {
            this.write = write;
        }

        private boolean belongsTo(Effect<?> effect) {
            Object returned = effect instanceof Effect.Write<?, ?> events
                    ? events.events()
                    : effect instanceof Effect.Save<?, ?> state ? state.next() : null;
            return !spansSeveralWrites && write == returned;
        }
    }

    /** Records a request to start or cancel a timer, start a pipe, or send a message. */
    public void addOutput(BehaviorOutput output) {
        if (outputs == null) {
            outputs = new ArrayList<>(2);
        }
        outputs.add(output);
    }

    /**
     * Records that the handler has started a write, so that {@link #endHandler} can check that the handler returns it.
     */
    public void markWriteStarted() {
        hasStartedWrite = true;
    }

    /** Returns whether the running code has started a pipe. */
    boolean hasStartedPipe() {
        return outputs != null && PendingWrite.countPipes(outputs) > 0;
    }

    /** Records that the code has started work that a failed write would not undo, such as an awaited ask. */
    public void markActedOutside() {
        hasActedOutside = true;
    }

    /** Returns whether the last handler is known to have started such work. Its direct calls to a service are not visible. */
    public boolean hasActedOutside() {
        return hasActedOutside;
    }

    /** Returns whether the calling thread is in a handler or its reply function. */
    boolean isInRepeatableCode(Object callingThread) {
        return runningThread == callingThread && isRepeatableCode;
    }

    @Nullable
    HeldEffects heldEffects() {
        return heldEffects;
    }

    HeldEffects getOrCreateHeldEffects(boolean mayPrecedeWrite) {
        if (heldEffects == null) {
            heldEffects = new HeldEffects(mayPrecedeWrite, this::beforeRelease);
            addOutput(new BehaviorOutput.Send(heldEffects));
            hasSentRequest = true;
        }
        return heldEffects;
    }

    private void beforeRelease(String call) {
        if (hasStartedWrite) {
            throw earlyEffectError(call);
        }
        releasingCall = call;
        hasActedOutside = true;
    }

    private static IllegalStateException earlyEffectError(String call) {
        return new IllegalStateException(
                "a handler that stores something cannot combine a write to replicated data with " + call
                        + ", because that write would take effect before the commit, which may fail; do both in thenRun(...), or pass the stage to pipe(...)");
    }

    /** Removes and returns the deferred sends that meet a condition. */
    public List<Runnable> takeSends(Predicate<Runnable> condition) {
        List<Runnable> taken = new ArrayList<>();
        if (outputs != null) {
            outputs.removeIf(output -> output instanceof BehaviorOutput.Send send
                    && condition.test(send.message())
                    && taken.add(send.message()));
        }
        return taken;
    }

    /** Is called before a reply function, which may run before the commit. */
    void beginReply() {
        isRepeatableCode = true;
    }

    /** Is called once no more code can add to the held effects of the latest handler. */
    void forgetHeldEffects() {
        heldEffects = null;
    }

    void markRequestSent() {
        hasSentRequest = true;
    }

    /** Returns whether the outputs of the last handler include a request to an entity. */
    public boolean hasSentRequest() {
        return hasSentRequest;
    }

    public boolean isInUserCode(Object callingThread) {
        return runningThread == callingThread;
    }

    /** Returns whether any thread is in the entity's own code. Thread safe; the result may be stale. */
    public boolean isUserCodeRunning() {
        return runningThread != null;
    }

    /** The result is also current on a thread that the handler has passed work to and is waiting for. */
    boolean isHandlerRunning() {
        return isHandlerRunning;
    }

    /** Records the queue in which the current request waits for its reply. */
    public void deferReplyTo(DeferredReplyQueue replies) {
        deferredReplyQueue = replies;
    }

    /**
     * Attaches an outbox message or a reminder change to the write of the running handler.
     *
     * @param write the list of events or the state, which the handler must return as its effect
     */
    public void attachToWrite(DeliveryEntry entry, Object write) {
        if (attachedEntries == null) {
            attachedEntries = new AttachedEntries(write);
        }
        attachedEntries.spansSeveralWrites |= attachedEntries.write != write;
        attachedEntries.entries.add(entry);
    }

    /** Reserves room for a tell that the running code is about to defer. Returns false if there is none. */
    public boolean tryReserveTell(MemoryBudget budget, int bytes) {
        handlerTellBytes += bytes;
        return getOrCreateReservation(budget).tryAdd(bytes);
    }

    /** Charges a tell that may be sent without room. */
    public void reserveTell(MemoryBudget budget, int bytes) {
        getOrCreateReservation(budget).add(bytes);
    }

    private TellReservation getOrCreateReservation(MemoryBudget budget) {
        if (reservation == null) {
            reservation = new TellReservation(budget);
        }
        return reservation;
    }

    /** Returns whether the deferred tells should leave before another handler adds to them. */
    public boolean hasManyUnsentTells() {
        return reservation != null && reservation.isLarge();
    }

    public void setInputSource(InputSource source) {
        inputSource = source;
    }

    /** Handles a tell that has no room. Returns true if it may be sent anyway, and false if the caller has to throw. */
    public boolean tryExceed(MemoryBudget budget, int bytes, ReceiverWait wait) {
        if (inputSource == InputSource.CALLER) {
            return false;
        }
        if (tellBackPressure == null) {
            tellBackPressure = new TellBackPressure();
        }
        if (inputSource == InputSource.NOBODY || !isHandlerRunning || currentRequest == null) {
            return tellBackPressure.tryExceed(bytes, budget, wait);
        }
        boolean fits = handlerTellBytes <= budget.limitBytes() / 2;
        if (fits) {
            tellBackPressure.exceed(currentRequest, bytes, wait);
        }
        return fits;
    }

    public @Nullable TellBackPressure tellBackPressure() {
        return tellBackPressure;
    }

    /** Is called when no deferred tell is left. */
    public void releaseReservedTells() {
        if (reservation != null) {
            reservation.release();
            reservation = null;
        }
    }

    /** Defers a send and returns true if the calling thread is running the entity's code. */
    boolean tryDeferSend(Runnable sendAction, Object callingThread) {
        if (runningThread != callingThread) {
            return false;
        }
        addOutput(new BehaviorOutput.Send(sendAction));
        return true;
    }

    /** Removes a send that the calling thread deferred earlier, and returns whether there was one. */
    boolean removeDeferredSend(Runnable sendAction, Object callingThread) {
        return runningThread == callingThread && outputs != null && outputs.remove(new BehaviorOutput.Send(sendAction));
    }

    void retainOnlySends() {
        if (outputs != null) {
            outputs.removeIf(output -> !(output instanceof BehaviorOutput.Send));
        }
    }

    void beginUserCode(Object thread) {
        runningThread = thread;
    }

    void beginHandler(Object request) {
        hasStartedWrite = false;
        isRepeatableCode = true;
        heldEffects = null;
        releasingCall = null;
        hasActedOutside = false;
        hasSentRequest = false;
        handlerTellBytes = 0;
        deferredReplyQueue = null;
        currentRequest = request.getClass();
        isHandlerRunning = true;
    }

    /** Checks that a handler has returned the write that it started, if any, and returns its effect. */
    Effect<?> endHandler(String typeName, Object request, Effect<?> effect) {
        isHandlerRunning = false;
        boolean isWrite = effect instanceof Effect.Write<?, ?>
                || effect instanceof Effect.Save<?, ?>
                || effect instanceof Effect.Forget<?, ?>;
        if (isWrite && releasingCall != null) {
            throw earlyEffectError(releasingCall);
        }
        if (hasStartedWrite && !isWrite) {
            throw new IllegalStateException(
                    "the handler of " + request.getClass().getSimpleName() + " in " + typeName
                            + " called persist(...), save(...) or forget() and returned something else, so "
                            + "nothing would be stored or erased; return the result of its thenReply(...) or thenDone()");
        }
        if (attachedEntries != null && !attachedEntries.belongsTo(effect)) {
            throw new IllegalStateException(
                    "the handler of " + request.getClass().getSimpleName() + " in " + typeName
                            + " called persist(...) or save(...) more than once, but only the returned effect is "
                            + "stored; pass all events, messages and reminders to a single call");
        }
        return effect;
    }

    /** Returns the class of the request being handled, if any. Thread safe; the result may be stale. */
    public @Nullable Class<?> currentRequest() {
        return currentRequest;
    }

    void clearCurrentRequest() {
        currentRequest = null;
    }

    @Nullable
    DeferredReplyQueue deferredReplyQueue() {
        return deferredReplyQueue;
    }

    List<DeliveryEntry> attachedEntries() {
        return attachedEntries == null ? List.of() : attachedEntries.entries;
    }

    /** Removes and returns the collected outputs in the order of their requests, or returns null if there are none. */
    @Nullable
    List<BehaviorOutput> drainOutputs() {
        List<BehaviorOutput> drained = outputs;
        outputs = null;
        return drained;
    }

    /** Marks the end of user code and discards any side effects that were not drained. */
    void endUserCode() {
        runningThread = null;
        isRepeatableCode = false;
        isHandlerRunning = false;
        attachedEntries = null;
        outputs = null;
    }
}
