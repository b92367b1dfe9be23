package dev.muster.sharding.behavior;

import dev.muster.sharding.Effect;
import dev.muster.sharding.delivery.DeliveryEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What an entity's code asks for while it runs, beside the effect that it returns: messages, timers, pipes, and what is stored with its write. Its
 * behavior collects that when the code is over. Not thread safe, but for {@link #tryDeferSend} and {@link #removeDeferredSend}.
 */
public final class SideEffectCollector {
    /** Who runs the entity's code. Another thread may see an old value, but never itself in it. */
    private @Nullable Object runningThread;
    /** Null until the code asks for something. */
    private @Nullable List<BehaviorOutput> outputs;
    /** The handler at work has begun a write, which it must return as its effect. */
    private boolean hasStartedWrite;
    /** Where the handler at work wants its request to wait for an answer. */
    private @Nullable DeferredReplyQueue deferredReplyQueue;
    /** What the handler at work wants to be stored beside its events or state. Null until one wants something. */
    private @Nullable AttachedEntries attachedEntries;

    /** The class of the latest request, for reports about blocked handlers. */
    private @Nullable Class<?> currentRequest;

    private static final class AttachedEntries {
        /** The events or the state with which it is to be stored. */
        private final Object write;

        private final List<DeliveryEntry> entries = new ArrayList<>();
        /** Something was wanted with other events or another state, too. */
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

    /** Asks for a timer, its end, or a pipe. */
    public void addOutput(BehaviorOutput output) {
        if (outputs == null) {
            outputs = new ArrayList<>(2);
        }
        outputs.add(output);
    }

    /** Takes note that the handler wants to write; {@link #runHandler} sees whether it says so in the end. */
    public void markWriteStarted() {
        hasStartedWrite = true;
    }

    /** Takes note of where the present request is to wait for its answer. */
    public void deferReplyTo(DeferredReplyQueue replies) {
        deferredReplyQueue = replies;
    }

    /**
     * Has something stored with the events or the state that the handler at work stores.
     *
     * @param write these events or this state, which the handler must return
     */
    public void attachToWrite(DeliveryEntry entry, Object write) {
        if (attachedEntries == null) {
            attachedEntries = new AttachedEntries(write);
        }
        attachedEntries.spansSeveralWrites |= attachedEntries.write != write;
        attachedEntries.entries.add(entry);
    }

    /** Holds a message back if it is the entity's own code that asks. */
    boolean tryDeferSend(Runnable sendAction, Object callingThread) {
        if (runningThread != callingThread) {
            return false;
        }
        addOutput(new BehaviorOutput.Send(sendAction));
        return true;
    }

    /** Whether it was held back for that code, and is not any more. */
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

    /** Runs the handler of a request, and checks that it returns the write that it has begun. */
    Effect<?> runHandler(String typeName, Object request, Supplier<Effect<?>> handler) {
        hasStartedWrite = false;
        deferredReplyQueue = null;
        currentRequest = request.getClass();
        Effect<?> effect = handler.get();
        boolean isWrite = effect instanceof Effect.Write<?, ?>
                || effect instanceof Effect.Save<?, ?>
                || effect instanceof Effect.Forget<?, ?>;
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

    /** Returns whether {@code thread} is running the entity's code. */
    public boolean isRunBy(Object thread) {
        return runningThread == thread;
    }

    @Nullable
    DeferredReplyQueue deferredReplyQueue() {
        return deferredReplyQueue;
    }

    List<DeliveryEntry> attachedEntries() {
        return attachedEntries == null ? List.of() : attachedEntries.entries;
    }

    /** In the order in which it was asked for; null if nothing was. */
    @Nullable
    List<BehaviorOutput> drainOutputs() {
        List<BehaviorOutput> drained = outputs;
        outputs = null;
        return drained;
    }

    /** What has not been collected leaves no trace. */
    void endUserCode() {
        runningThread = null;
        attachedEntries = null;
        outputs = null;
    }
}
