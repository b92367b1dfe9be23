package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.SideEffectCollector.InputSource;
import dev.muster.entities.behavior.TellBackPressure;
import dev.muster.entities.behavior.WriteBlockedException;
import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.request.SenderHash;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.keyed.RecentOutcomes;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The turn of an ask, a tell or a message from another entity's outbox. */
public final class RequestTurn extends Turn {
    private final RequestDelivery delivery;
    private final Class<?> requestType;

    /** Whether the entity's check has refused this caller, which says nothing about others with the same key. */
    private boolean isRefused;

    private boolean hasSentRequest;

    /** Whether the handler's effect was anything but a reply. */
    private boolean hasWritten;

    RequestTurn(EntityInstance instance, RequestDelivery delivery, Class<?> requestType) {
        super(instance, delivery);
        this.delivery = delivery;
        this.requestType = requestType;
        enterContext(requestType, delivery.context());
    }

    public RequestDelivery delivery() {
        return delivery;
    }

    public Class<?> requestType() {
        return requestType;
    }

    @Override
    public @Nullable KeyedRequestId keyedId() {
        return KeyedRequestId.of(delivery);
    }

    @Override
    public boolean isFromCaller() {
        return delivery.isFromCaller();
    }

    @Override
    public ReplyTo replyTo() {
        return delivery.replyTo();
    }

    @Override
    @Nullable
    Class<?> unrepeatableRequest() {
        return hasActedOutside() ? requestType : null;
    }

    @Override
    protected Object rerunId() {
        return rerunIdOf(delivery);
    }

    @Override
    String asksOfEarlierOwner() {
        return delivery.isFromCaller() ? delivery.sentAsks() : super.asksOfEarlierOwner();
    }

    static Object rerunIdOf(RequestDelivery delivery) {
        KeyedRequestId id = KeyedRequestId.of(delivery);
        return id == null ? identityOf(delivery) : id;
    }

    @Override
    Duration maxRerunDelay() {
        return isFromCaller() && !delivery.isTell()
                ? KeyedRequestId.MAX_RESEND_INTERVAL.plusMillis(
                        Math.max(0, replyTo().remainingMillis()))
                : super.maxRerunDelay();
    }

    @Override
    int inputBytes() {
        return delivery.estimatedBytes();
    }

    /** That is {@code persist().thenRun(...)} without a key. */
    @Override
    boolean isEmptyWrite() {
        return delivery.key() == null && instance().behavior().isEmptyWrite(outputs());
    }

    /**
     * A query also revives the entity if it does more than reply or reject. A deferred reply may depend on a held
     * timer, except in a process, which has none before it is started.
     */
    @Override
    boolean needsRevival() {
        boolean mayNeedTimer = effect() instanceof BehaviorOutput.DeferReply
                && instance().typeContext().protocol().process() == null;
        int replicatedWrites = writesReplicatedData(outputs()) ? 1 : 0; // They need nothing from the entity.
        return super.needsRevival() || outputs().size() > 1 + replicatedWrites || mayNeedTimer;
    }

    static boolean writesReplicatedData(List<BehaviorOutput> outputs) {
        for (int index = 0; index < outputs.size() - 1; index++) {
            if (outputs.get(index) instanceof BehaviorOutput.Send send && send.writesReplicatedData()) {
                return true;
            }
        }
        return false;
    }

    @Override
    void onStopped() {
        instance().mailbox().entities().rejector().rejectStoppedAfterHandler(delivery);
    }

    @Override
    boolean tryJoin(Commit group) {
        return group.tryJoin(this);
    }

    @Override
    void putBack() {
        instance().mailbox().putBackAfterHandler(delivery);
    }

    /** Runs the handler of the decoded request, and performs its outputs. */
    void handle(Object request) {
        RuntimeException blocked = checkBeforeHandler();
        if (blocked != null) {
            block(blocked);
            return;
        }
        EntityMailbox mailbox = instance().mailbox();
        ObservedActivity activity =
                mailbox.entities().observer().startHandling(mailbox.entityId(), request.getClass(), delivery.trace());
        if (activity == null) {
            performOrWait(runInContext(() -> receive(request)));
            return;
        }
        if (delivery.request() instanceof EncodedValue encoded) {
            activity.setSizeBytes(encoded.cbor().size());
        }
        observe(activity);
        performOrWait(runInScope(() -> receive(request)));
    }

    private @Nullable RuntimeException checkBeforeHandler() {
        EntityBehavior behavior = instance().behavior();
        // A request without a reply is a command, and the fields of an entity that stores nothing cannot be restored.
        if (isAheadOfTells()
                && (!isStateStored() || instance().typeContext().protocol().hasVoidReply(requestType))) {
            return waitForEarlierTells();
        }
        Backlog backlog = instance().mailbox().backlogIfPresent();
        WriteBlockedException blocked = delivery.isTell() && !delivery.isPipeResult()
                ? behavior.checkRoomForTell(backlog != null && backlog.breaksCycle(delivery))
                : null;
        DeliveryTracker tracker = instance().trackerIfPresent();
        return blocked != null || tracker == null
                ? blocked
                : tracker.checkBackPressure(requestType, waitsForRoom(), behavior);
    }

    private void performOrWait(List<BehaviorOutput> outputs) {
        EntityBehavior behavior = instance().behavior();
        TellBackPressure backPressure = behavior.sideEffects().tellBackPressure();
        RuntimeException blocked = null;
        if (outputs.get(0) instanceof BehaviorOutput.Fail fail) {
            blocked = backPressure == null || hasActedOutside() ? null : backPressure.checkFailure(fail.cause());
        } else if (isAheadOfTells() && !behavior.hasPendingWrite() && isAnswerToCommand(outputs)) {
            blocked = waitForEarlierTells();
        }
        if (blocked == null) {
            perform(outputs);
        } else {
            block(blocked);
        }
    }

    /**
     * Returns whether outputs without a write do more than return a value. They then decide about a command, which may
     * depend on the tells that are waiting. Work that has begun is not discarded, because its result would be lost.
     */
    private boolean isAnswerToCommand(List<BehaviorOutput> outputs) {
        BehaviorOutput answer = outputs.get(outputs.size() - 1);
        return !hasActedOutside()
                && outputs.stream().noneMatch(BehaviorOutput.Pipe.class::isInstance)
                && (answer instanceof BehaviorOutput.Reject
                        || (answer instanceof BehaviorOutput.Reply && outputs.size() > 1));
    }

    /** Returns whether this ask is tried ahead of waiting tells, and is not known to be a read. */
    private boolean isAheadOfTells() {
        return (isPassing() || passesRolloutTells()) && !isDeclaredQuery();
    }

    private RuntimeException waitForEarlierTells() {
        return isPassing()
                ? notItsTurn()
                : new ReleaseMismatchException("an earlier tell is waiting for the end of a rollout");
    }

    private boolean passesRolloutTells() {
        EntityMailbox mailbox = instance().mailbox();
        return mailbox.holdsTellsForRollout()
                && !mailbox.holdsErasingTell()
                && WaitingTells.isPlainAsk(delivery)
                && isStateStored();
    }

    private boolean isDeclaredQuery() {
        return delivery.isQuery() || instance().mailbox().entities().isQuery(delivery.request());
    }

    private static WriteBlockedException notItsTurn() {
        return new WriteBlockedException("an earlier tell is waiting", false, () -> true);
    }

    private boolean isStateStored() {
        return instance().typeContext().protocol().isPersistent();
    }

    @Override
    InputSource inputSource() {
        if (!delivery.isTell()) {
            return InputSource.CALLER;
        }
        return isStateStored() ? InputSource.REPEATABLE_TELL : InputSource.NOBODY;
    }

    @Override
    boolean isCallbackToFullOutbox() {
        DeliveryTracker tracker = instance().trackerIfPresent();
        Outbox outbox = tracker == null || delivery.isTell() ? null : tracker.outbox();
        int sender = outbox == null ? SenderHash.NO_ENTITY : SenderHash.of(delivery);
        if (outbox == null || sender == SenderHash.NO_ENTITY) {
            return false;
        }
        List<DeliveryEntry> entries =
                instance().behavior().hasPendingWrite() ? instance().behavior().pendingDeliveryEntries() : List.of();
        return !outbox.hasRoomFor(entries.stream()
                        .filter(DeliveryEntry.OutgoingMessage.class::isInstance)
                        .map(DeliveryEntry.OutgoingMessage.class::cast)
                        .toList())
                && outbox.hasReceiver(receiver -> SenderHash.of(receiver) == sender);
    }

    /** Rejects the request without its handler. A message stores that, or a late copy of it could still be accepted. */
    void reject(Object request, BehaviorOutput.Reject rejection) {
        if (isPassing() && !isDeclaredQuery()) { // The check may depend on the tells that are waiting.
            block(notItsTurn());
        } else if (delivery.isFromCaller()) {
            isRefused = true;
            perform(List.of(rejection));
        } else {
            instance().getOrCreateTracker().beginRequest(delivery.key(), request.getClass());
            perform(instance().behavior().rejectIdempotent(rejection));
        }
    }

    /** Returns whether the handler has started a pipe or sent a request, which a second run would repeat. */
    public boolean hasStartedWork() {
        return hasActedOutside()
                || hasSentRequest
                || (outputs().size() > 1 && outputs().stream().anyMatch(BehaviorOutput.Pipe.class::isInstance));
    }

    @Override
    protected @Nullable RequestDelivery asRepeatableTell() {
        return canAwaitStore() ? delivery : null;
    }

    /** Returns whether this is a tell whose handler may run again if its write has had no effect. */
    private boolean canAwaitStore() {
        return instance()
                .mailbox()
                .letsWait(isRepeatable() ? RequestObstacle.STORE_FAILED : RequestObstacle.OUTCOME_UNKNOWN, delivery);
    }

    /** Returns whether this is a tell whose write was never started. Any other handler may have acted by itself. */
    boolean canAwaitLease() {
        BehaviorOutput output = effect();
        return output != null && output.isWrite() && canAwaitStore();
    }

    @Override
    boolean waitsForLease() {
        return delivery.isTell() ? !canAwaitLease() : needsKeptWrite();
    }

    /** Returns whether this is a plain ask that has to fail, because a second run would repeat outside work. */
    boolean mustNotRunAgain() {
        return hasActedOutside() && delivery.key() == null && !delivery.isTell();
    }

    private boolean isRepeatable() {
        return !hasActedOutside();
    }

    @Override
    protected boolean needsKeptWrite() {
        return hasActedOutside() && !mustNotRunAgain();
    }

    private List<BehaviorOutput> receive(Object request) {
        instance().behavior().setServingSender(!isOwnWork());
        resumeAsks();
        List<BehaviorOutput> result = callHandler(request);
        onHandlerReturned();
        hasSentRequest = instance().behavior().sideEffects().hasSentRequest();
        hasWritten = !(result.get(result.size() - 1) instanceof BehaviorOutput.Reply);
        return result;
    }

    private boolean isOwnWork() {
        EntityName sender = delivery.sender();
        return delivery.isPipeResult()
                || (sender != null
                        && sender.id().equals(delivery.entityId())
                        && sender.type().equals(delivery.entityType()));
    }

    private List<BehaviorOutput> callHandler(Object request) {
        EntityBehavior behavior = instance().behavior();
        if (delivery.key() == null) {
            return instance().turns().isCollecting() || isPassing()
                    ? behavior.receiveWithoutCommit(request)
                    : behavior.receive(request);
        }
        instance().getOrCreateTracker().beginRequest(delivery.key(), request.getClass());
        return delivery.isFromCaller() ? behavior.receiveIdempotent(request) : behavior.receiveMessage(request);
    }

    @Override
    void answer(BehaviorOutput ending) {
        EntityMailbox mailbox = instance().mailbox();
        ReplyTo replyTo = delivery.replyTo();
        if (ending instanceof BehaviorOutput.Reply reply) {
            boolean isErasure = mailbox.isWriting(); // Any other write has ended before its reply.
            if (delivery.key() != null && (isErasure || hasAttemptTimedOut())) {
                share(mailbox.entities().typeContext().encodeReply(requestType, reply.value()));
            }
            if (replyTo instanceof ExpiringAsk ask && isReadByEntity()) {
                ask.markAsRead();
            }
            if (!replyTo.isOneWay()) {
                replyTo.reply(requestType, reply.value());
            }
        } else if (ending instanceof BehaviorOutput.Reject rejection) {
            if (!isRefused && hasAttemptTimedOut()) {
                share(rejection.toReply());
            }
            if (replyTo.isOneWay()) {
                reportUnhandled(requestType, isRefused ? "refused in checkRequests(...)" : rejection.reason());
            }
            rejection.sendTo(replyTo);
        } else if (ending instanceof BehaviorOutput.Fail fail) {
            ReplyStatus status = fail.cause() instanceof UnserializableMessage
                    ? ReplyStatus.UNSERIALIZABLE
                    : ReplyStatus.ENTITY_FAILED;
            String text = mailbox.label() + " failed: " + RequestRejector.describeFailure(fail.cause());
            if (delivery.key() != null) {
                share(EncodedReply.failure(status, text));
            }
            replyTo.fail(status, text);
        }
    }

    /** The fields of an entity that stores nothing may have changed, unless the request is a declared query. */
    private boolean isReadByEntity() {
        return (delivery.senderStay() != RequestDelivery.NO_STAY || delivery.sender() != null)
                && delivery.key() == null
                && !hasWritten
                && !hasStartedWork()
                && outputs().size() == 1
                && (isStateStored() || isDeclaredQuery());
    }

    /** A stored message is not affected, because its reply stays in the inbox until its sender has received it. */
    private boolean hasAttemptTimedOut() {
        return delivery.key() instanceof IdempotencyKey && !RecentOutcomes.isAwaited(delivery);
    }

    private void share(EncodedReply outcome) {
        instance().mailbox().shareOutcome(delivery, requestType, outcome);
    }

    @Override
    protected boolean isStoredWork() {
        return !delivery.isFromCaller();
    }

    @Override
    protected void onFailed(Throwable cause) {
        if (delivery.key() instanceof OutboxMessageKey key) {
            instance().mailbox().getOrCreateFailedMessages().add(key);
        }
    }

    @Override
    protected void onWriteFailed(String description, Throwable cause) {
        String text = delivery.label() + ": " + description + ": " + RequestRejector.describeFailure(cause);
        if (delivery.isTell()) {
            instance().mailbox().entities().rejector().dropTell(text);
        }
        delivery.replyTo().fail(ReplyStatus.WRITE_FAILED, text);
    }

    @Override
    protected void retryLater(RuntimeException reason) {
        if (mustNotRunAgain() && (!(reason instanceof WriteBlockedException) || isPassing())) {
            delivery.replyTo()
                    .fail(
                            ReplyStatus.ENTITY_FAILED,
                            delivery.label()
                                    + " cannot store its result yet, and does not repeat a handler that has started outside work: "
                                    + reason.getMessage());
            return;
        }
        if (!(reason instanceof WriteBlockedException) && hasSentAsk() && delivery.key() instanceof IdempotencyKey) {
            // A rollout moves the entity, and its next owner would send the ask again.
            answer(new BehaviorOutput.Fail(new IllegalStateException(
                    "it cannot store its result yet, and its handler has sent an ask: " + reason.getMessage())));
            return;
        }
        if (!(reason instanceof WriteBlockedException blocked)) {
            instance().mailbox().postponeForRollout(delivery, reason, isRepeatable());
            return;
        }
        String text = delivery.label() + " cannot do this yet: " + blocked.getMessage();
        if (isFromCaller() && instance().behavior().environment().waitsForOutbox()) {
            instance().mailbox().getOrCreateQueue().block(delivery, blocked);
        } else if (isFromCaller()) {
            delivery.replyTo().fail(ReplyStatus.NOT_OWNER, text);

        } else { // Its sender sends nothing else to this entity until then.
            delivery.replyTo().requestRetry(delivery, text);
        }
    }
}
