package dev.muster.entities.deferred;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeferredReplyQueue;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.StoredReplies;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.entity.ReleaseGate;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.FailureCodec.ReturnCause;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.keyed.KeyedRequests;
import dev.muster.entities.keyed.KeyedRequests.Original;
import dev.muster.entities.keyed.ParkedRequest;
import dev.muster.entities.keyed.RecentOutcomes;
import dev.muster.entities.keyed.UnstoredReplies;
import dev.muster.entityapi.codec.WireNames;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The keyed requests and stored messages whose replies one entity instance has deferred. Senders resend them every
 * few seconds, and each copy joins the parked request instead of running the handler.
 *
 * <p>A reply is sent once it is both <em>released</em>, because the code that gave it has succeeded, and stored. It is
 * stored with the write of the handler that gave it. If there is no such write, as in {@code thenRun}, the activation
 * starts one before its next input. From then on the delivery state answers further copies.
 *
 * <p>A request whose handler has started a pipe is <em>marked</em>: its {@linkplain FailureCodec#startMark start mark} is
 * stored before it is parked. If it ends here without a reply, its next copy gets that mark instead of running the
 * handler. Any other request has only waited, so its next copy is handled anew.
 *
 * <p>Not thread safe, except for {@link #isAwaited}: the instance owns it.
 */
final class ParkedRequests {
    /** The oldest copy beyond this number is dropped. If its sender still waits, it sends another one. */
    private static final int MAX_COPIES = 16;

    /** Further replies are left to the next write. */
    private static final int MAX_REPLY_BYTES_PER_WRITE = 1 << 20;

    private final EntityMailbox mailbox;
    private final EntityBehavior behavior;
    private final EntityTypeContext typeContext;

    /** The requests by {@link KeyedRequestId#source}, oldest first. An outbox sends one message at a time. */
    private final Map<Object, Parked> bySource = new LinkedHashMap<>();

    /** The requests that have a reply which has not been sent. */
    private final Set<Parked> answered = new LinkedHashSet<>();

    private long lastCopyNanos;
    private int markedCount;

    ParkedRequests(EntityMailbox mailbox, EntityBehavior behavior, EntityTypeContext typeContext) {
        this.mailbox = mailbox;
        this.behavior = behavior;
        this.typeContext = typeContext;
    }

    boolean hasMarked() {
        return markedCount > 0;
    }

    private boolean isCallRunning() {
        return hasMarked() && behavior.hasPendingPipes();
    }

    /** A move would leave the outcome of a marked request unknown. Thread safe; the result may be stale. */
    boolean shouldAwaitPipe() {
        return mailbox.shard().isStopping()
                && isCallRunning()
                && mailbox.shard().stoppingForNanos()
                        < typeContext.settings().stopDeadline().toNanos();
    }

    void add(BehaviorOutput.DeferReply deferral, RequestDelivery delivery, Class<?> requestType) {
        Parked parked = new Parked(Original.of(delivery, requestType), deferral.replies(), deferral.isMarked());
        deferral.replies().addKeyed(register(parked, delivery));
    }

    /** Parks a request with the reply that an earlier instance gave, so that the next write stores it. */
    void resume(UnstoredReplies.Entry unstored, RequestDelivery delivery) {
        Parked parked = register(new Parked(unstored.original(), new DeferredReplyQueue(), false), delivery);
        parked.setReply(null, unstored.reply());
        parked.release();
    }

    private Parked register(Parked parked, RequestDelivery delivery) {
        Parked replaced = bySource.get(parked.original.id().source());
        if (replaced != null) {
            replaced.returnForRetry(ReturnCause.SUPERSEDED);
        } else if (bySource.size() >= DeferredReplyQueue.MAX_KEYED) {
            bySource.values().stream()
                    .filter(Parked::isGone)
                    .findFirst()
                    .orElseGet(() -> bySource.values().iterator().next())
                    .failOverloaded();
        }
        bySource.put(parked.original.id().source(), parked);
        markedCount += parked.isMarked ? 1 : 0;
        parked.join(delivery);
        return parked;
    }

    @Nullable
    ParkedRequest find(KeyedRequestId id) {
        return bySource.get(id.source());
    }

    /** Returns whether a sender is still resending a parked request. Thread safe; the result may be stale. */
    boolean isAwaited() {
        return !bySource.isEmpty() && !isLongAgo(lastCopyNanos);
    }

    private boolean isLongAgo(long nanos) {
        return mailbox.platform().nanoTime() - nanos > KeyedRequestId.MAX_RESEND_INTERVAL.toNanos();
    }

    boolean hasUnsentReplies() {
        return !answered.isEmpty();
    }

    boolean hasRepliesToStore() {
        return !answered.isEmpty() && answered.stream().anyMatch(Parked::isStorable);
    }

    /** Adds the replies that have been given to the write that the tracker has prepared. */
    void addRepliesTo(Turn turn, DeliveryTracker tracker) {
        List<Parked> inWrite = new ArrayList<>();
        List<StoredReply> replies = new ArrayList<>();
        List<DeliveryEntry> messages = new ArrayList<>();
        long bytes = 0;
        for (Parked parked : answered) {
            if (bytes < MAX_REPLY_BYTES_PER_WRITE && parked.isStorable()) {
                EncodedReply reply = parked.encodeReply();
                bytes += reply.value().size() + reply.text().length();
                inWrite.add(parked);
                if (parked.original.key() instanceof IdempotencyKey key) {
                    replies.add(new StoredReply(
                            key, WireNames.nameOf(parked.original.requestType()), replyTimeOf(key, tracker), reply));
                } else if (parked.original.key() instanceof OutboxMessageKey key) {
                    messages.add(new HandledMessage(key.origin(), key.number(), reply));
                }
            }
        }
        if (!inWrite.isEmpty()) {
            tracker.addToPendingWrite(replies, messages);
            turn.whenStored(() -> inWrite.forEach(Parked::onStored));
        }
    }

    /** The archive tells the replies to one key apart by their times, so a reply has to be later than its start mark. */
    private long replyTimeOf(IdempotencyKey key, DeliveryTracker tracker) {
        StoredReplies stored = tracker.replies();
        StoredReply mark = stored == null ? null : stored.find(key);
        return Math.max(mailbox.platform().latestMillis(), mark == null ? 0 : mark.repliedAtMillis() + 1);
    }

    /**
     * Sends the replies that the erasing handler has given, even if they are not stored. The other marked
     * requests get their marks, because the erasure has dropped their pipes.
     */
    void onErased() {
        answered.stream().filter(parked -> parked.isReleased).toList().forEach(Parked::sendReply);
        bySource.values().stream().filter(parked -> parked.isMarked).toList().forEach(Parked::sendStartMark);
    }

    /** Takes back the replies of a handler whose effects were discarded. */
    void requeueUnsentReplies() {
        answered.stream().filter(parked -> !parked.isReleased).toList().forEach(Parked::requeue);
    }

    /** Returns the requests to their senders for a retry, because the instance is stopping. */
    void close() {
        answered.stream().filter(parked -> parked.isReleased).forEach(Parked::keepForNextInstance);
        List.copyOf(bySource.values()).forEach(parked -> parked.returnForRetry(ReturnCause.STOPPED));
    }

    private final class Parked implements DeferredReplyQueue.Caller, ParkedRequest {
        private final Original original;
        private final DeferredReplyQueue queue;
        private final boolean isMarked;

        /** Empty once the request has ended. */
        private final Deque<RequestDelivery> copies = new ArrayDeque<>(2);

        private @Nullable Object value;
        private @Nullable EncodedReply encodedReply;
        private boolean isReleased;
        private boolean isStored;

        /** Whether the sender has discarded this message. Its reply must not replace a later one in the inbox. */
        private boolean isSuperseded;

        Parked(Original original, DeferredReplyQueue queue, boolean isMarked) {
            this.isMarked = isMarked;
            this.original = original;
            this.queue = queue;
        }

        @Override
        public Original original() {
            return original;
        }

        @Override
        public void onCopy(RequestDelivery copy, KeyedRequests.Verdict verdict) {
            if (verdict == KeyedRequests.Action.JOIN_PARKED) {
                join(copy);
            }
            if (copy.key() instanceof OutboxMessageKey later
                    && later.number() > original.id().number()) {
                isSuperseded = true;
            }
        }

        void join(RequestDelivery delivery) {
            copies.removeIf(
                    copy -> copy.replyTo().isFinished() || copy.replyTo().remainingMillis() == 0);
            if (copies.size() == MAX_COPIES) {
                copies.remove();
            }
            copies.add(delivery.withoutContent());
            lastCopyNanos = mailbox.platform().nanoTime();
        }

        @Override
        public void reply(@Nullable Object reply) {
            complete(reply, null);
        }

        @Override
        public void reject(BehaviorOutput.Reject rejection) {
            complete(null, rejection.toReply());
        }

        @Override
        public void failOverloaded() {
            send(FailureCodec.evicted(mailbox.label(), DeferredReplyQueue.MAX_KEYED, true));
        }

        @Override
        public void abandon(EncodedReply failure) {
            if (isMarked && !copies.isEmpty()) { // Every later copy gets the mark too.
                sendStartMark();
            } else {
                send(failure);
            }
        }

        @Override
        public @Nullable ExpiringAsk ask() {
            return copies.isEmpty() ? null : copies.getLast().expiringAsk();
        }

        @Override
        public boolean isGone() {
            ExpiringAsk ask = ask();
            return ask != null && ask.hasExpired();
        }

        private void complete(@Nullable Object reply, @Nullable EncodedReply rejection) {
            if (behavior.tryDeferSend(this::release)) {
                setReply(reply, rejection);
            } else {
                mailbox.tell((FeatureInput) instance -> {
                    setReply(reply, rejection);
                    release();
                });
            }
        }

        private void setReply(@Nullable Object reply, @Nullable EncodedReply encoded) {
            if (!copies.isEmpty()) {
                value = reply;
                encodedReply = encoded;

                answered.add(this);
            }
        }

        void requeue() {
            value = null;
            encodedReply = null;
            answered.remove(this);
            queue.addKeyed(this);
        }

        void onStored() {
            isStored = true;
            if (isReleased) {
                sendReply();
            }
        }

        private void release() {
            if (copies.isEmpty()) {
                return;
            }
            isReleased = true;
            if (isStored || isSuperseded || encodeReply().status() == ReplyStatus.UNSERIALIZABLE) {
                sendReply();
            }
        }

        void keepForNextInstance() {
            mailbox.shard()
                    .unstoredReplies()
                    .add(new UnstoredReplies.Entry(
                            original, encodeReply(), copies.getLast().withReplyTo(ReplyTo.IGNORE)));
        }

        void sendStartMark() {
            EncodedReply failure = FailureCodec.startMark(Objects.requireNonNull(original.key()));
            mailbox.shareOutcome(copies.getLast(), original.requestType(), failure)
                    .makeFinal();
            send(failure);
        }

        EncodedReply encodeReply() {
            if (encodedReply == null) {
                encodedReply = typeContext.encodeReply(original.requestType(), value);
                value = null;
            }
            return encodedReply;
        }

        /** A reply that another release could not read waits for the end of the rollout. */
        boolean isStorable() {
            return !isStored
                    && !isSuperseded
                    && encodeReply().status() != ReplyStatus.UNSERIALIZABLE
                    && ReleaseGate.isReadableReply(typeContext, original.requestType(), encodeReply());
        }

        void sendReply() {
            if (copies.isEmpty()) {
                return;
            }
            RequestDelivery latest = copies.getLast();
            if (!isStored || (original.key() instanceof IdempotencyKey && !RecentOutcomes.isAwaited(latest))) {
                mailbox.shareOutcome(latest, original.requestType(), encodeReply());
            }
            send(encodeReply());
        }

        void send(EncodedReply reply) {
            end().forEach(copy -> copy.replyTo().replyEncoded(reply));
        }

        void returnForRetry(ReturnCause cause) {
            end().forEach(copy -> copy.replyTo().replyEncoded(FailureCodec.returned(copy, cause)));
        }

        private List<RequestDelivery> end() {
            if (bySource.remove(original.id().source(), this) && isMarked) {
                markedCount--;
            }
            answered.remove(this);

            queue.removeKeyed(this);
            List<RequestDelivery> waiting = List.copyOf(copies);
            copies.clear();
            return waiting;
        }
    }
}
