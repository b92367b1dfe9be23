package dev.muster.entities.entity;

import dev.muster.entities.behavior.StartWork;
import dev.muster.entities.foundation.request.ActivationTell;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.lifecycle.Input;
import dev.muster.entities.queue.Blocker;
import dev.muster.entityapi.protocol.RolloutGuard;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** An ask, a tell, a poll, a message from another entity's outbox, or a query about such a message. */
final class RequestInput extends EntityInput {
    private final RequestDelivery delivery;

    RequestInput(RequestDelivery delivery) {
        this.delivery = delivery;
    }

    @Override
    public Object message() {
        return delivery;
    }

    @Override
    public Input kind() {
        if (delivery.key() instanceof WatchKey) {
            return Input.Poll.POLL;
        }
        return delivery.key() instanceof SettlementQueryKey ? Input.Request.SETTLEMENT_QUERY : Input.Request.CALL;
    }

    @Override
    public Input exactKind(LocalEntities entities) {
        boolean isRead = delivery.key() instanceof OutboxMessageKey
                || delivery.key() instanceof IdempotencyKey
                || (delivery.key() == null
                        && (delivery.isQuery() || delivery.isPipeResult() || entities.isQuery(delivery.request())));
        return isRead ? Input.Request.READ : kind();
    }

    @Override
    public boolean isFromSibling() {
        return delivery.sender() != null;
    }

    /** Answers a copy of a request that has an outcome, or lets a request follow those that are held or handed back. */
    @Override
    public boolean tryEndOnArrival(EntityMailbox mailbox) {
        mailbox.onRequestReceived(delivery);
        if (delivery.replyTo() instanceof ActivationTell tell) {
            tell.batch().onArrival();
        }
        if ((delivery.replyTo() instanceof ActivationTell && mailbox.isReplaced(delivery))
                || mailbox.shard().recentOutcomes().tryAnswer(delivery)) {
            return true;
        }
        Predicate<RequestDelivery> tryHandBack = mailbox.handBackQueued();
        if (tryHandBack != null && tryHandBack.test(delivery)) {
            return true;
        }
        if (!mailbox.shard().refusedKeys().admit(delivery)) {
            refuse(mailbox, Refusal.STOPPED, null);
            return true;
        }
        return mailbox.tryFollowHeldTells(delivery);
    }

    @Override
    public RequestDelivery request() {
        return delivery;
    }

    @Override
    public void startRecovery(EntityInstance instance) {
        instance.recover(delivery.trace());
        WakeupEntry.registerDuringRecovery(instance.mailbox(), delivery);
    }

    /** An erased entity is revived if it is a singleton, and by a keyed request or a message that is not a late copy. */
    @Override
    public DormantResult offerToDormant(EntityInstance instance) {
        EntityMailbox mailbox = instance.mailbox();
        if (isKeepActive() && mailbox.hasLease()) {
            mailbox.putBack(delivery);
            return DormantResult.REVIVE;
        } else if (delivery.key() instanceof IdempotencyKey key
                && mailbox.hasLease()
                && RequestAdmission.isUnusedKey(delivery, key, instance)) {
            mailbox.putBack(delivery);
            return DormantResult.REVIVE;
        } else if (!(delivery.key() instanceof OutboxMessageKey)) {
            return DormantResult.HANDLE;
        } else if (!mailbox.hasLease()) {
            mailbox.holdOrRefuse(delivery);
        } else if (!RequestAdmission.tryTakeCopy(delivery, delivery.request(), instance)) {
            mailbox.putBack(delivery);
            return DormantResult.REVIVE;
        }
        return DormantResult.ANSWERED;
    }

    private boolean isKeepActive() {
        return WatchKey.KEEP_ACTIVE.equals(delivery.key()) && WatchKey.NO_QUERY.equals(delivery.request());
    }

    @Override
    public boolean needsOnActivate() {
        return (delivery.key() == null && !delivery.isPipeResult()) || delivery.key() instanceof WatchKey;
    }

    @Override
    public boolean tryStart(EntityMailbox mailbox) {
        if (delivery.key() instanceof WatchKey
                || (delivery.key() instanceof IdempotencyKey
                        && mailbox.findParked(Objects.requireNonNull(KeyedRequestId.of(delivery))) != null)) {
            return true;
        }
        InputQueue queue = mailbox.queueIfPresent();
        return !(queue != null && queue.obstacle() != null && queue.tryHold(this, mailbox.isQuery(delivery)))
                && mailbox.tryStart(delivery);
    }

    @Override
    public boolean claimStartWork(StartWork startWork) {
        return startWork.claim(delivery);
    }

    @Override
    public void handle(EntityInstance instance) {
        RequestAdmission.handle(delivery, instance);
    }

    @Override
    public void refuse(EntityMailbox mailbox, Refusal refusal, @Nullable Throwable cause) {
        RequestRejector rejector = mailbox.entities().rejector();
        mailbox.shard().refusedKeys().add(delivery);
        if (mailbox.takeHandledAsk(delivery)) {
            rejector.rejectStoppedAfterHandler(delivery);
            return;
        }
        switch (refusal) {
            case QUEUE_FULL ->
                rejector.rejectOverloaded(delivery, mailbox.getOrCreateQueue().arrivedRequests());
            case STOPPED -> rejector.rejectStopped(delivery);
            case STORE_FAILED -> rejector.rejectBehindFailedWrite(delivery, Objects.requireNonNull(cause));
            case BACKING_OFF -> refuseDuringBackoff(mailbox);
            case AWAITING_LEASE -> {
                if (!mailbox.tryHoldForLease(delivery)) {
                    rejector.rejectStartWithoutLease(delivery);
                }
            }
            case LEASE_LOST -> mailbox.holdOrRefuse(delivery);
            case START_FAILED -> {
                if (!tryRefuseAsUnread(mailbox)) {
                    rejector.rejectStartFailed(delivery, Objects.requireNonNull(cause));
                }
            }
        }
    }

    /**
     * Returns false unless the entity's data needs a newer release. A tell then waits for that release. So does a plain
     * ask if the shard can move there, because its retries would not keep their order.
     */
    private boolean tryRefuseAsUnread(EntityMailbox mailbox) {
        LocalEntities entities = mailbox.entities();
        String reason = entities.restartTracker().unreadReason(mailbox.entityId());
        if (reason == null) {
            return false;
        }
        RolloutGuard rollout = entities.typeContext().rollout();
        rollout.unreadValues().reportStopped(mailbox.entityId());
        if (delivery.key() == null
                && (delivery.isTell() || rollout.hasOtherMembers())
                && mailbox.letsWait(RequestObstacle.ROLLOUT, delivery)) {
            mailbox.block(delivery, new Blocker(RequestObstacle.ROLLOUT, reason, () -> true)); // A start ends the wait.
        } else {
            entities.rejector().rejectUnread(delivery, reason, rollout.hasOtherMembers());
        }
        return true;
    }

    private void refuseDuringBackoff(EntityMailbox mailbox) {
        if (tryRefuseAsUnread(mailbox)) {
            return;
        }
        LocalEntities entities = mailbox.entities();
        boolean mayRecover = mailbox.hasTellsAwaitingStore()
                || entities.restartTracker().failureStreak(mailbox.entityId()).keepsTells();
        if (!mailbox.letsWait(mayRecover ? RequestObstacle.RESTART_BACKOFF : RequestObstacle.ENTITY_BROKEN, delivery)) {
            entities.rejector().rejectDuringBackoff(delivery);
        } else {
            awaitRestart(mailbox);
        }
    }

    /** A tell from {@code onActivate} does not exempt later restarts from the backoff, because each may send another. */
    void awaitRestart(EntityMailbox mailbox) {
        queueOrRefuse(mailbox);
        if (!(delivery.replyTo() instanceof ActivationTell)) {
            mailbox.getOrCreateQueue().markBackedOff();
        }
    }
}
