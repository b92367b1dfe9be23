package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.SideEffectCollector.InputSource;
import dev.muster.entities.behavior.TellBackPressure;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.keyed.RecentOutcomes;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.sharding.UnserializableMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The turn of an ask, a tell or a message from another entity's outbox. */
public final class RequestTurn extends Turn {
    private final RequestDelivery delivery;
    private final Class<?> requestType;

    /** Whether the entity's check has refused this caller, which says nothing about others with the same key. */
    private boolean isRefused;

    private boolean hasSentRequest;
    private boolean storesStartMark;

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
        instance().mailbox().shard().refusedKeys().add(delivery);
        instance().mailbox().entities().rejector().rejectStoppedAfterHandler(delivery);
    }

    @Override
    boolean tryJoin(Commit group) {
        return group.tryJoin(this);
    }

    /** Runs the handler of the decoded request, and performs its outputs. */
    void handle(Object request) {
        EntityMailbox mailbox = instance().mailbox();
        ObservedActivity activity =
                mailbox.entities().observer().startHandling(mailbox.entityId(), request.getClass(), delivery.trace());
        if (activity == null) {
            perform(runInContext(() -> receive(request)));
            return;
        }
        if (delivery.request() instanceof EncodedValue encoded) {
            activity.setSizeBytes(encoded.cbor().size());
        }
        observe(activity);
        perform(runInScope(() -> receive(request)));
    }

    @Override
    InputSource inputSource() {
        return delivery.isTell() ? InputSource.TELL : InputSource.CALLER;
    }

    /** Rejects the request without its handler. A message stores that, or a late copy of it could still be accepted. */
    void reject(Object request, BehaviorOutput.Reject rejection) {
        if (delivery.isFromCaller()) {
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

    /** A tell would otherwise be lost, and the sender of a keyed ask would repeat it anyway. */
    @Override
    protected @Nullable RequestDelivery asWaitingRequest() {
        return delivery.isTell() || (delivery.key() instanceof IdempotencyKey && !hasActedOutside()) ? delivery : null;
    }

    /** Returns whether this is a plain ask that has to fail, because a second run would repeat outside work. */
    boolean mustNotRunAgain() {
        return hasActedOutside() && delivery.key() == null && !delivery.isTell();
    }

    /** A start mark that is stored refuses every copy, so only this turn can still start the request's pipe. */
    @Override
    protected boolean keepsResult() {
        return delivery.isTell() || storesStartMark || (hasActedOutside() && delivery.key() != null);
    }

    private List<BehaviorOutput> receive(Object request) {
        instance().behavior().setServingSender(!isOwnWork());
        List<BehaviorOutput> result = callHandler(request);
        onHandlerReturned();
        hasSentRequest = instance().behavior().sideEffects().hasSentRequest();
        storesStartMark = instance().behavior().hasPendingStartMark();
        TellBackPressure backPressure = instance().behavior().sideEffects().tellBackPressure();
        ReceiverWait filled = backPressure == null ? null : backPressure.findReceiverFilledBy(requestType);
        if (filled != null) {
            instance().mailbox().entities().backPressure().onReceiverOverfilled(requestType, filled);
        }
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
            return instance().turns().isCollecting()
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
        } else if (ending instanceof BehaviorOutput.Fail fail
                && fail.cause() instanceof ReleaseMismatchException mismatch
                && delivery.key() == null
                && !mustNotRunAgain()) {
            mailbox.entities().rejector().rejectForRelease(delivery, mismatch);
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
        instance().mailbox().shard().refusedKeys().add(delivery);
        delivery.replyTo().fail(ReplyStatus.WRITE_FAILED, text);
    }
}
