package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.SideEffectCollector.InputSource;
import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.sharding.RequestContext;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One input of an entity, from its handler until its reply. It holds what belongs to that input alone: its span and
 * context, the handler's outputs and their encoded write. A subclass decides what happens to its kind of input when the turn
 * fails. Whether an input has to wait is decided before its turn. Not thread safe.
 */
public class Turn {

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
        handledType = request;
        context = instance.behavior().handlers().chooseContext(request, ofInput);
        instance.behavior().setServingSender(false);
    }

    /** Runs user code in the turn's context and span. */
    final <T> T runInScope(Supplier<T> userCode) {
        return runInContext(() -> observation.runInScope(userCode));
    }

    final <T extends @Nullable Object> T runInContext(Supplier<T> userCode) {
        instance.behavior().sideEffects().setInputSource(inputSource());
        return instance.mailbox().runInContext(context, userCode);
    }

    InputSource inputSource() {
        return input == null || isStoredWork() ? InputSource.CALLER : InputSource.NOBODY;
    }

    /** Runs a handler inside a new timer and span, which stay open until the turn has ended. */
    public final <T> T runHandler(Class<?> request, String trace, RequestContext ofInput, Supplier<T> userCode) {
        enterContext(request, ofInput);
        EntityMailbox mailbox = instance.mailbox();
        observe(mailbox.entities().observer().startHandling(mailbox.entityId(), request, trace));
        T result = runInScope(userCode);
        onHandlerReturned();
        return result;
    }

    final void onHandlerReturned() {
        hasActedOutside = instance.behavior().sideEffects().hasActedOutside();
    }

    /** Returns whether the handler has started work that a failed write would not undo. */
    protected final boolean hasActedOutside() {
        return hasActedOutside;
    }

    /**
     * Returns whether a failed attempt would lose the input, or repeat the outside work of its handler. The result then
     * waits as it is, for the node lease or as a {@link KeptWrite}.
     */
    protected boolean keepsResult() {
        return hasActedOutside;
    }

    /** Returns the class by which back-pressure recognizes the input, or null if no handler has run. */
    final @Nullable Class<?> handledType() {
        return handledType;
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

    /** Undoes a handler of an erased entity that is only being read, whose write would bring it back. */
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
        return isStoredWork() || (isFromCaller() && encodingFailure instanceof ReleaseMismatchException);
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

    /** Is called when the turn ends without any effect, because the node has lost its lease. */
    protected void onLeaseLost() {}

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

    /** Returns the input as a request that can wait for the end of a rollout, or null if it has to fail instead. */
    protected @Nullable RequestDelivery asWaitingRequest() {
        return null;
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
