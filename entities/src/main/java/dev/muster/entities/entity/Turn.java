package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.SentAsks;
import dev.muster.entities.behavior.SideEffectCollector.InputSource;
import dev.muster.entities.behavior.WriteBlockedException;
import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One input of an entity, from its handler until its reply. It holds what belongs to that input alone: its span and
 * context, the handler's outputs and their encoded write. A subclass decides what happens to its kind of input when the turn fails
 * or has to wait. Not thread safe.
 */
public class Turn {
    /** The delay before an input is tried again when its result cannot be stored yet. A rollout takes minutes. */
    private static final Duration ROLLOUT_DELAY = Duration.ofSeconds(5);

    private static final Duration BLOCKED_DELAY = Duration.ofMillis(500);

    /** Only ends the wait for an input that never comes back, such as a reminder that has been canceled. */
    private static final Duration MAX_RERUN_DELAY = Duration.ofDays(1);

    private final EntityInstance instance;
    private final @Nullable Object input;
    private ActiveObservation observation = ActiveObservation.NONE;
    private RequestContext context = RequestContext.empty();
    private List<BehaviorOutput> outputs = List.of();
    private EntityStorage.@Nullable EncodedWrite write;
    private @Nullable Throwable encodingFailure;
    private @Nullable Runnable whenStored;
    private @Nullable Class<?> handledType;
    private boolean isEnded;
    private boolean hasActedOutside;
    private @Nullable SentAsks sentAsks;

    /** Creates a turn. Its input is null if it only runs a callback or stores delivery state. */
    public Turn(EntityInstance instance, @Nullable Object input) {
        this.instance = instance;
        this.input = input;
    }

    public final EntityInstance instance() {
        return instance;
    }

    public final @Nullable Object input() {
        return input;
    }

    /** Returns what identifies the copies of the input, or null if they cannot be recognized. */
    public @Nullable KeyedRequestId keyedId() {
        return null;
    }

    /** Returns whether the input is an ask or a tell. */
    public boolean isFromCaller() {
        return false;
    }

    /** An erasure waits for outgoing messages, so a pending write that only sends loses nothing to it. */
    final boolean addsErasableData() {
        return !(effect() instanceof BehaviorOutput.StoreDeliveryState)
                && (!(effect() instanceof BehaviorOutput.Persist persist
                                && persist.events().isEmpty())
                        || instance.behavior().pendingDeliveryEntries().stream()
                                .anyMatch(DeliveryEntry.Reminder.class::isInstance));
    }

    /** Returns whether the input is an ask that is tried ahead of a blocked tell, so that it must not write. */
    final boolean isPassing() {
        Backlog backlog = instance.mailbox().backlogIfPresent();
        return backlog != null && backlog.isPassing(input);
    }

    /**
     * Returns whether the input has to wait while the outbox is full. A tell that cannot move with its stopping shard
     * does not, because it would be lost, whereas its messages can wait in the store.
     */
    final boolean waitsForRoom() {
        Backlog backlog = instance.mailbox().backlogIfPresent();
        return isFromCaller()
                && !isCallbackToFullOutbox()
                && !(backlog != null
                        && replyTo().isOneWay()
                        && backlog.isOverdue(instance.mailbox().platform().nanoTime()));
    }

    /** Returns whether the input is an ask from a receiver of the outbox, which may need its reply to make room. */
    boolean isCallbackToFullOutbox() {
        return false;
    }

    public ReplyTo replyTo() {
        return ReplyTo.IGNORE;
    }

    public final ActiveObservation observation() {
        return observation;
    }

    /** Returns the last output, which is the handler's effect. */
    public final @Nullable BehaviorOutput effect() {
        return outputs.isEmpty() ? null : outputs.get(outputs.size() - 1);
    }

    /** Returns the context of the turn's user code, and of the work that it starts. */
    public final RequestContext context() {
        return context;
    }

    /** Adopts the context of the input, unless a process handles it in its own. The class is null for a callback. */
    final void enterContext(@Nullable Class<?> request, RequestContext ofInput) {
        context = instance.behavior().handlers().chooseContext(request, ofInput);
        instance.behavior().setServingSender(false);
    }

    /** Runs user code in the turn's context and span. */
    final <T> T runInScope(Supplier<T> userCode) {
        return runInContext(() -> observation.runInScope(userCode));
    }

    final <T extends @Nullable Object> T runInContext(Supplier<T> userCode) {
        Backlog backlog = instance.mailbox().backlogIfPresent();
        instance.behavior().sideEffects().setInputSource(inputSource(), backlog == null || !backlog.isShedding(input));
        return instance.mailbox().runInContext(context, userCode);
    }

    InputSource inputSource() {
        return input == null || isStoredWork() ? InputSource.CALLER : InputSource.NOBODY;
    }

    /** Runs a handler inside a new timer and span, which stay open until the turn has ended. */
    public final <T> T runHandler(Class<?> request, String trace, RequestContext ofInput, Supplier<T> userCode) {
        handledType = request;
        enterContext(request, ofInput);
        EntityMailbox mailbox = instance.mailbox();
        observe(mailbox.entities().observer().startHandling(mailbox.entityId(), request, trace));
        resumeAsks();
        T result = runInScope(userCode);
        onHandlerReturned();
        return result;
    }

    /** Passes the asks of the handler's earlier runs to this one. */
    final void resumeAsks() {
        instance.behavior()
                .sideEffects()
                .resumeAsks(instance.mailbox().shard().postponedAsks().take(this));
    }

    /** Returns a value that is equal in all turns of this input, or null if its handler never runs again. */
    protected @Nullable Object rerunId() {
        return null;
    }

    /** Returns the {@link #rerunId} of an input that is not the same as an equal one. */
    protected static Object identityOf(Object input) {
        return new Identity(input);
    }

    private record Identity(Object of) {
        @Override
        @SuppressWarnings("ReferenceEquality") // That is its purpose.
        public boolean equals(@Nullable Object other) {
            return other instanceof Identity that && of == that.of;
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(of);
        }
    }

    /** Returns the time within which the input comes back, if it does. */
    Duration maxRerunDelay() {
        return MAX_RERUN_DELAY;
    }

    /** Returns whether the handler has sent an ask that may have taken effect. */
    final boolean hasSentAsk() {
        return sentAsks != null && sentAsks.mayHaveEffect();
    }

    /** Returns whether the handler's outside work consists of more than asks that have only read. */
    final boolean mayHaveOutsideEffect() {
        return hasActedOutside && (sentAsks == null || hasSentAsk());
    }

    /** Is called when the outputs are given up and the handler may run again; see {@link SentAsks}. */
    final void keepSentAsks() {
        if (sentAsks != null && hasSentAsk()) {
            instance.mailbox().shard().postponedAsks().keep(this, sentAsks);
        }
    }

    /** Returns the encoded {@link SentAsks} of a run on an earlier owner, or an empty text. */
    String asksOfEarlierOwner() {
        return "";
    }

    final void onHandlerReturned() {
        sentAsks = instance.behavior().sideEffects().takeSentAsks();
        hasActedOutside = instance.behavior().sideEffects().hasActedOutside();
    }

    /** Returns whether the handler has started work that discarding its outputs would not undo. */
    protected final boolean hasActedOutside() {
        return hasActedOutside;
    }

    /** Returns whether a restart after a failed write would lose the input, or repeat the work of its handler. */
    protected boolean needsKeptWrite() {
        return hasActedOutside;
    }

    /**
     * Performs the handler's outputs, now or with a commit.
     *
     * @throws EntityFailure if the entity has to restart
     */
    public final void perform(List<BehaviorOutput> handlerOutputs) {
        setOutputs(handlerOutputs);
        instance.turns().run(this);
    }

    /** Postpones the input without running its handler. Like a blocked write, it ends any group. */
    final void block(RuntimeException reason) {
        setOutputs(List.of(new BehaviorOutput.Fail(reason)));
        encodingFailure = reason;
        instance.turns().run(this);
    }

    /** Undoes the handler instead. */
    public final void discardEffects() {
        instance.turns().discardEffects(this);
    }

    /** Sets an action that runs when the write that is being prepared has committed. */
    public final void whenStored(Runnable action) {
        whenStored = action;
    }

    public final void endObservation(Result result, @Nullable Throwable cause) {
        observation.end(result, cause);
        observation = ActiveObservation.NONE;
    }

    /** Returns whether the write can only remove stored work, so that an erased entity stays erased. */
    protected boolean keepsTombstone() {
        return false;
    }

    /** Returns whether the input is an outbox message, a reply to one or a reminder, which have their own backoff. */
    protected boolean isStoredWork() {
        return false;
    }

    /** Returns whether a failure of this turn restarts the entity at once, and does not extend its failure streak. */
    protected boolean skipsBackoff() {
        return isStoredWork();
    }

    /** Returns whether the failure that the turn has just had requires a restart. */
    protected boolean failsInstance() {
        return true;
    }

    /** Is called when the turn's write or erasure has committed, before its outputs are performed. */
    protected void onCommitted(boolean isErasure) {}

    /** Is called when the handler or the write has failed. */
    protected void onFailed(Throwable cause) {}

    /** Follows {@link #onFailed} if the store was the cause. */
    protected void onWriteFailed(String description, Throwable cause) {}

    /** Returns whether the handler's outputs wait for an expired lease to return, because it cannot simply run again. */
    boolean waitsForLease() {
        return needsKeptWrite();
    }

    /** Is called when the turn ends without any effect, because the node has lost its lease. */
    protected void onLeaseLost() {}

    /**
     * Arranges another attempt for an input whose effects have been discarded.
     *
     * @param reason a {@link ReleaseMismatchException} or a {@link WriteBlockedException}
     */
    protected void retryLater(RuntimeException reason) {}

    protected static Duration retryDelayFor(RuntimeException reason) {
        return reason instanceof WriteBlockedException ? BLOCKED_DELAY : ROLLOUT_DELAY;
    }

    /** Returns the class of a request whose handler has started outside work, and otherwise null. */
    @Nullable
    Class<?> unrepeatableRequest() {
        return null;
    }

    /** Returns the memory of the input that stays charged during its write. */
    int inputBytes() {
        return 0;
    }

    /** Returns whether the handler has left a pending write that has nothing to store. */
    boolean isEmptyWrite() {
        return false;
    }

    /** Returns whether the handler's result can be performed only after a dormant entity has been revived. */
    boolean needsRevival() {
        return instance.behavior().hasPendingWrite();
    }

    /** Is called when the instance stops, for a turn that has stored nothing and will not run again. */
    void onStopped() {
        instance.mailbox().entities().counters().undeliveredRequests.increment();
    }

    /** Returns whether the turn has become a member of the open group, which then performs its outputs. */
    boolean tryJoin(Commit group) {
        return false;
    }

    /** Returns the input as a tell if its handler may run again after a write that has had no effect, and otherwise null. */
    protected @Nullable RequestDelivery asRepeatableTell() {
        return null;
    }

    /** Makes the input the oldest waiting one again. It must be a request or {@link #asRepeatableTell}. */
    void putBack() {
        instance.mailbox().putBack(Objects.requireNonNull(asRepeatableTell()));
    }

    /** Passes a reply, a rejection or a failure to the sender. */
    void answer(BehaviorOutput ending) {
        if (ending instanceof BehaviorOutput.Reject rejection) {
            reportUnhandled(handledType, rejection.reason());
        }
    }

    /** Reports the rejection of an input that has no caller, such as a tell, a timer, a reminder or a pipe's result. */
    final void reportUnhandled(@Nullable Class<?> request, String reason) {
        if (request != null && instance.behavior().handlers().isRejectionHarmless(request)) {
            return;
        }
        EntityMailbox mailbox = instance.mailbox();
        mailbox.entities()
                .rejector()
                .reportUnhandledRejection(() -> mailbox.label() + " has rejected "
                        + (request == null ? "an input" : "[" + request.getSimpleName() + "]")
                        + ", which has no caller: [" + reason + "]");
    }

    final void observe(@Nullable ObservedActivity activity) {
        observation = ActiveObservation.of(activity);
    }

    public final List<BehaviorOutput> outputs() {
        return outputs;
    }

    final void setOutputs(List<BehaviorOutput> replacement) {
        outputs = replacement;
        write = null;
        encodingFailure = null;
    }

    /** Encodes the write, if there is one and that has not been done. Returns what has prevented it, or null. */
    final @Nullable Throwable encode() {
        if (!isEncoded()) {
            whenStored = null;
            try {
                write = context.isEmpty() ? WriteEncoder.encode(this) : runInContext(() -> WriteEncoder.encode(this));
            } catch (Throwable thrown) { // Encoding runs user code.
                encodingFailure = thrown;
            }
        }
        return encodingFailure;
    }

    final boolean isEncoded() {
        return write != null || encodingFailure != null;
    }

    final EntityStorage.@Nullable EncodedWrite write() {
        return write;
    }

    final void onStored(boolean isErasure) {
        onCommitted(isErasure);
        if (whenStored != null) {
            whenStored.run();
        }
        observation.onWriteCommitted();
    }

    /** Ends the turn. Returns false if it had ended before, as when a {@code thenRun} action fails after the reply. */
    final boolean tryEnd() {
        boolean wasOpen = !isEnded;
        isEnded = true;
        return wasOpen;
    }
}
