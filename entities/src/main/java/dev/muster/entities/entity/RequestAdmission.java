package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.ProcessState;
import dev.muster.entities.delivery.ArchiveLookup;
import dev.muster.entities.delivery.DeliveryState;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.keyed.KeyedRequests;
import dev.muster.entities.keyed.ParkedRequest;
import dev.muster.entities.keyed.UnstoredReplies;
import dev.muster.entities.queue.Blocker;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.ApplicationFailures;
import dev.muster.sharding.UnserializableMessage;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Decides whether a request reaches an entity's handler. Checks the node lease, decodes the request, runs the
 * entity's own check, and answers copies by the rules of {@link KeyedRequests}.
 */
public final class RequestAdmission {
    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);

    /** A poll for live updates, whose query is decoded unless it is {@link WatchKey#NO_QUERY}. */
    public record Poll(RequestDelivery delivery, WatchKey key, Object query) {}

    private RequestAdmission() {}

    /**
     * Answers a request, or starts its turn.
     *
     * @throws EntityFailure if the entity has to restart
     */
    static void handle(RequestDelivery delivery, EntityInstance instance) {
        if (!instance.mailbox().hasLease()) {
            if (!tryDeferBehindGroup(delivery, instance)) {
                instance.mailbox().holdOrRefuse(delivery);
            }
            return;
        }
        if (delivery.key() instanceof SettlementQueryKey key) {
            DeliveryTracker tracker = instance.trackerIfPresent();
            if (tracker == null || tracker.isSettled(key)) {
                delivery.replyTo().replyEncoded(FailureCodec.alreadyHandled());
            } else {
                delivery.replyTo().fail(ReplyStatus.REJECTED, "not yet");
            }
            if (!key.wakesCall()) {
                instance.storeDeliveryProgress(); // The receiver will ask again.
            } else if (tracker != null) {
                instance.submit(key);
            }
            return;
        }
        if (delivery.key() instanceof IdempotencyKey key && instance.mustWaitForArchive(delivery)) {
            instance.awaitArchive(delivery, key);
            return;
        }
        if (delivery.isPipeResult()) {
            handlePipeResult(delivery, instance);
            return;
        }
        boolean waitsForPipes = (delivery.isTell() || delivery.key() instanceof IdempotencyKey)
                && instance.behavior().environment().waitsForOutbox();
        String overloadReason = waitsForPipes ? null : instance.behavior().overloadReason();
        if (overloadReason != null && delivery.key() == null) {
            rejectOverloaded(delivery, overloadReason, instance);
            return;
        }
        Object request = delivery.request() instanceof EncodedValue encoded
                        && !(delivery.key() instanceof WatchKey && encoded.equals(WatchKey.NO_QUERY))
                ? decodeOrReject(delivery, encoded, instance)
                : delivery.request();
        if (request == null) {
            return;
        }
        if (delivery.key() instanceof WatchKey key) {
            instance.submit(new Poll(delivery, key, request));
        } else if (tryPostponeForNewerField(delivery, instance)) {
            return;
        } else if (delivery.isFromCaller()) { // The check comes first, so that a refused caller gets no stored reply.
            if ((delivery.purpose().equals(RequestDelivery.Purpose.SUPERVISION)
                            || passesCheck(delivery, request, instance))
                    && (delivery.key() == null || admitKeyed(delivery, request, instance, overloadReason))) {
                runUnlessBlocked(delivery, request, instance);
            }
        } else if (admitKeyed(delivery, request, instance, overloadReason)
                && (followsAcceptedRequest(delivery, instance) || passesCheck(delivery, request, instance))) {
            runUnlessBlocked(delivery, request, instance);
        }
    }

    /** The entity has accepted this work earlier, so neither its check nor its limit of pipes applies. */
    private static void handlePipeResult(RequestDelivery delivery, EntityInstance instance) {
        if (instance.isObsolete(Objects.requireNonNull(delivery.pipeResult()))) {
            instance.mailbox().entities().counters().undeliveredRequests.increment();
            return;
        }
        Object request = delivery.request() instanceof EncodedValue encoded
                ? decodeOrReject(delivery, encoded, instance)
                : delivery.request();
        if (request != null) {
            newTurn(delivery, request, instance).handle(request);
        }
    }

    private static void runUnlessBlocked(RequestDelivery delivery, Object request, EntityInstance instance) {
        EntityMailbox mailbox = instance.mailbox();
        BackPressure backPressure = mailbox.entities().backPressure();
        InputQueue queue = mailbox.queueIfPresent();
        RequestTurn turn = newTurn(delivery, request, instance);
        if (!delivery.isFromCaller() && backPressure.isThrottled(turn.requestType(), instance.trackerIfPresent())) {
            // Its sender sends nothing else to this entity until then.
            delivery.replyTo().requestRetry(delivery, delivery.label() + " cannot do this yet: its outbox is full");
            return;
        }
        Blocker blocker = delivery.isFromCaller() ? findBlocker(delivery, turn, instance) : null;
        if (blocker == null) {
            if (queue != null && queue.obstacle() != null && delivery.isFromCaller() && !mailbox.isQuery(delivery)) {
                queue.onHandlerStarting(delivery);
            }
            turn.handle(request);
        } else if (!instance.behavior().environment().waitsForOutbox()) {
            delivery.replyTo()
                    .fail(ReplyStatus.NOT_OWNER, delivery.label() + " cannot do this yet: " + blocker.reason());
        } else if (!tryDeferBehindGroup(delivery, instance)) {
            mailbox.block(delivery, blocker);
        }
    }

    private static @Nullable Blocker findBlocker(RequestDelivery call, RequestTurn turn, EntityInstance instance) {
        EntityMailbox mailbox = instance.mailbox();
        RolloutGuard rollout = instance.typeContext().rollout();
        if (rollout.isEnding() && !mailbox.isQuery(call)) {
            rollout.onCall();
            return new Blocker(
                    RequestObstacle.ROLLOUT_ENDING, "its node is ending the rollout", () -> !rollout.isEnding());
        }
        return mailbox.entities()
                .backPressure()
                .findBlocker(
                        call,
                        turn.requestType(),
                        instance.behavior(),
                        instance.trackerIfPresent(),
                        mailbox.queueIfPresent());
    }

    /**
     * This release will never read the request, so it waits until its shard moves or the other release has gone. A tell holds
     * up its entity, so it asks for that move, and keeps asking because such a request can be lost.
     */
    private static void awaitRelease(
            RequestDelivery delivery, ReleaseMismatchException reason, EntityInstance instance) {
        if (!tryDeferBehindGroup(delivery, instance)) {
            RolloutGuard rollout = instance.typeContext().rollout();
            BooleanSupplier askToMove = () -> {
                if (delivery.isTell()) {
                    rollout.requestMoveToNewRelease(delivery.entityId());
                }
                return false;
            };
            boolean unused = askToMove.getAsBoolean();
            instance.mailbox().awaitRelease(delivery, reason, askToMove);
        }
    }

    /** A request is held only after the group before it has committed, because a failure queues the group again. */
    private static boolean tryDeferBehindGroup(RequestDelivery delivery, EntityInstance instance) {
        boolean isCollecting = instance.turns().isCollecting();
        if (isCollecting) {
            instance.turns().closeGroup();
            instance.mailbox().putBack(delivery);
        }
        return isCollecting;
    }

    private static RequestTurn newTurn(RequestDelivery delivery, Object request, EntityInstance instance) {
        Class<?> requestType = delivery.request() instanceof EncodedValue encoded
                ? instance.typeContext().protocol().requestClass(encoded)
                : request.getClass();
        return new RequestTurn(instance, delivery, requestType);
    }

    /** Runs the entity's own check, and answers a request that does not pass it. */
    private static boolean passesCheck(RequestDelivery delivery, Object request, EntityInstance instance) {
        BehaviorOutput refusal = instance.checkRequest(request, delivery.context());
        if (refusal instanceof BehaviorOutput.Fail fail) {
            ApplicationFailures.report(delivery.label(), fail.cause());
            instance.mailbox().entities().counters().failures.increment();
            instance.mailbox()
                    .logFailure(
                            LOG,
                            "failed to check the request [" + WireNames.displayName(request.getClass()) + "]",
                            fail.cause());
            delivery.replyTo()
                    .fail(
                            ReplyStatus.ENTITY_FAILED,
                            delivery.label() + " failed in checkRequests(...): "
                                    + RequestRejector.describeFailure(fail.cause()));
        } else if (refusal instanceof BehaviorOutput.Reject rejection && mayHaveRun(delivery, request, instance)) {
            delivery.replyTo()
                    .fail(
                            ReplyStatus.FORGOTTEN,
                            delivery.label()
                                    + " has refused this request, but an earlier attempt at it may have run: "
                                    + rejection.reason());
        } else if (refusal instanceof BehaviorOutput.Reject rejection
                && delivery.key() instanceof OutboxMessageKey key
                && !key.acceptsRefusal()) {
            delivery.replyTo()
                    .replyEncoded(FailureCodec.refused(key.token() | OutboxMessageKey.REFUSAL_BIT, rejection.reason()));
        } else if (refusal instanceof BehaviorOutput.Reject rejection) {
            newTurn(delivery, request, instance).reject(request, rejection);
        }
        return refusal == null;
    }

    /** Returns whether an erased entity is known to have no mark of a key. */
    static boolean isUnusedKey(RequestDelivery delivery, IdempotencyKey key, EntityInstance instance) {
        if (instance.mustWaitForArchive(delivery)) {
            return false;
        }
        DeliveryState stored = instance.getOrCreateTracker().state();
        return !instance.findInArchive(delivery).mayHaveRun() && (stored == null || !stored.mayHaveForgotten(key));
    }

    /** A rejection would tell the caller that its request has had no effect. */
    private static boolean mayHaveRun(RequestDelivery delivery, Object request, EntityInstance instance) {
        if (delivery.isFromCaller() && instance.behavior().handlers().isRepeatedStart(request)) {
            return true;
        }
        if (!(delivery.key() instanceof IdempotencyKey key)) {
            return false;
        }
        KeyedRequestId id = Objects.requireNonNull(KeyedRequestId.of(delivery));
        DeliveryState stored = instance.getOrCreateTracker().state();
        ArchiveLookup archived = instance.findInArchive(delivery);
        StoredReply reply = archived.reply() != null || stored == null ? archived.reply() : stored.findStoredReply(key);
        if (reply != null) {
            return !key.hasOtherPrincipalThan(reply.key());
        }
        ParkedRequest parked = instance.mailbox().findParked(id);
        KeyedRequests.Original first =
                parked == null ? instance.mailbox().shard().unstoredReplies().find(id) : parked.original();
        return archived.mayHaveRun()
                || (stored != null && stored.mayHaveForgotten(key))
                || (first != null && !key.hasOtherPrincipalThan(first.key()))
                || instance.mailbox().shard().recentOutcomes().hasOutcomeFor(delivery);
    }

    /**
     * Returns whether a message comes again only because it has no reply yet, or is from the parent that has started
     * this process. Its sender would take a refusal to mean that nothing has happened.
     */
    private static boolean followsAcceptedRequest(RequestDelivery delivery, EntityInstance instance) {
        return delivery.key() instanceof OutboxMessageKey key
                && (instance.getOrCreateTracker().isDeferredMessage(key)
                        || (instance.typeContext().protocol().process() != null
                                && instance.behavior().state() instanceof ProcessState process
                                && process.isChildOf(
                                        key.origin().sender().type(),
                                        key.origin().sender().id())));
    }

    /** Returns whether an instance that has handled a request would let a copy with another context see the outcome. */
    static boolean acceptsCopy(RequestDelivery copy, EntityInstance instance) {
        try {
            Object request = copy.request() instanceof EncodedValue encoded
                    ? instance.typeContext().protocol().decodeRequest(encoded)
                    : copy.request();
            return instance.checkRequest(request, copy.context()) == null;
        } catch (Throwable undecodable) { // A request's constructor and an upcast are user code.
            return false;
        }
    }

    private static boolean admitKeyed(
            RequestDelivery delivery, Object request, EntityInstance instance, @Nullable String overloadReason) {
        if (tryTakeCopy(delivery, request, instance)) {
            return false;
        }
        if (overloadReason != null) { // A copy adds no work, so only a new keyed request is refused.
            rejectOverloaded(delivery, overloadReason, instance);
            return false;
        }
        return !(delivery.key() instanceof OutboxMessageKey key)
                || admitOutboxMessage(delivery, key, instance.mailbox());
    }

    /** Carries out the verdict on a keyed request. Returns false, and has done nothing, if its handler has to run. */
    static boolean tryTakeCopy(RequestDelivery delivery, Object request, EntityInstance instance) {
        KeyedRequestId id = Objects.requireNonNull(KeyedRequestId.of(delivery));
        ParkedRequest parked = instance.mailbox().findParked(id);
        UnstoredReplies unstored = instance.mailbox().shard().unstoredReplies();
        KeyedRequests.Verdict verdict = instance.mailbox()
                .shard()
                .keyedRequests()
                .decide(
                        delivery,
                        request,
                        new KeyedRequests.Records(
                                parked == null ? null : parked.original(),
                                instance.getOrCreateTracker().state(),
                                instance.findInArchive(delivery),
                                unstored.find(id)),
                        instance.behavior().handlers(),
                        instance.mailbox().platform().latestMillis());
        if (verdict instanceof KeyedRequests.Answer answer) {
            delivery.replyTo().replyEncoded(answer.reply());
            if (answer.reused() != null
                    && Objects.requireNonNull(instance.getOrCreateTracker().replies())
                            .renew(
                                    answer.reused(),
                                    instance.mailbox().platform().latestMillis())) {
                instance.storeDeliveryProgress();
            }
        }
        if (parked != null) {
            parked.onCopy(delivery, verdict);
        }
        if (verdict == KeyedRequests.Action.STORE_REPLY) {
            UnstoredReplies.Entry reply = unstored.take(id);
            if (reply == null) { // It has just expired.
                return tryTakeCopy(delivery, request, instance);
            }
            instance.submit(new ResumedRequest(delivery, reply));
        }
        return verdict != KeyedRequests.Action.RUN_HANDLER;
    }

    private static void rejectOverloaded(RequestDelivery delivery, String reason, EntityInstance instance) {
        instance.mailbox().entities().counters().overloads.increment();
        if (delivery.replyTo().isOneWay()) {
            instance.mailbox().entities().rejector().logDroppedTell(reason);
        }
        delivery.replyTo().fail(ReplyStatus.OVERLOADED, reason);
    }

    private static @Nullable Object decodeOrReject(
            RequestDelivery delivery, EncodedValue encoded, EntityInstance instance) {
        try {
            return instance.typeContext().protocol().decodeRequest(encoded);
        } catch (ReleaseMismatchException unknown) {
            awaitRelease(delivery, unknown, instance);
        } catch (UnserializableMessage malformed) {
            // The request passed the validation of another release, which may be able to handle it.
            if (instance.typeContext().rollout().isInProgress()) {
                awaitRelease(
                        delivery,
                        new ReleaseMismatchException(RequestRejector.describeFailure(malformed), malformed),
                        instance);
            } else {
                rejectUndecodable(instance, delivery, RequestRejector.describeFailure(malformed));
            }
        } catch (Throwable thrown) { // A request's constructor and an upcast are user code.
            rejectUndecodable(
                    instance,
                    delivery,
                    delivery.label() + " failed to decode the request: " + RequestRejector.describeFailure(thrown));
        }
        return null;
    }

    private static boolean tryPostponeForNewerField(RequestDelivery delivery, EntityInstance instance) {
        try {
            instance.typeContext()
                    .rollout()
                    .unreadValues()
                    .requireKnownFields(instance.typeContext().protocol(), delivery.entityId(), delivery.request());
            return false;
        } catch (ReleaseMismatchException unknown) {
            awaitRelease(delivery, unknown, instance);
            return true;
        } catch (UnserializableMessage unencodable) {
            rejectUndecodable(instance, delivery, RequestRejector.describeFailure(unencodable));
            return true;
        }
    }

    private static void rejectUndecodable(EntityInstance instance, RequestDelivery delivery, String text) {
        instance.mailbox().entities().counters().unserializableMessages.increment();
        if (delivery.isTell()) {
            instance.mailbox().entities().rejector().dropTell(delivery.label() + " cannot decode it");
        }
        delivery.replyTo().fail(ReplyStatus.UNSERIALIZABLE, text);
    }

    /**
     * Returns whether a new message from another entity's outbox may be handled now. If not, the sender gets a failure
     * and retries.
     */
    private static boolean admitOutboxMessage(RequestDelivery delivery, OutboxMessageKey key, EntityMailbox mailbox) {

        FailedMessages failed = mailbox.failedMessagesIfPresent();
        if (failed != null && !failed.admit(key, mailbox.platform().nanoTime())) {
            delivery.replyTo()
                    .fail(
                            ReplyStatus.OVERLOADED,
                            delivery.label() + " has failed on this message before and has just restarted");
            return false;
        }
        return true;
    }
}
