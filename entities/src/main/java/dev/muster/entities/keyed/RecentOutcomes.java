package dev.muster.entities.keyed;

import dev.muster.entities.behavior.DeferredReplyQueue;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Passes the outcome of a keyed request or stored message to its other copies, where a stored reply may not. A failed
 * handler and an erasure store no reply. A reply that came too late for its attempt can be erased or evicted before the
 * next attempt is handled. In each case, a copy that was resent during a slow handler would run that handler again.
 *
 * <p>An outcome answers the copies that were queued when it arose. If none of them still had a waiting sender, it also
 * answers the next one. Later requests with the key run the handler, because their sender has chosen to try again.
 *
 * <p>There is one for each shard, because an erasure ends the activation. Thread safe, provided that only an entity's
 * activation passes its requests.
 */
public final class RecentOutcomes {
    /** Outcomes beyond this number reach only the copies that are already queued. */
    private static final int MAX_RETAINED = DeferredReplyQueue.MAX_KEYED;

    /** A reply to an attempt with less time than this may arrive too late. */
    private static final long REPLY_MARGIN_MILLIS = 50;

    /** Longer than the longest pause between two attempts of {@code once}. */
    public static final Duration CALLER_RETENTION = Duration.ofSeconds(3);

    private final KeyedRequests table;
    private final BiConsumer<Duration, Runnable> scheduler;
    private final Map<KeyedRequestId, Entry> entries = new ConcurrentHashMap<>();

    /** One outcome. It is also the mailbox message that marks the end of the copies that were queued. */
    public static final class Entry {
        private final KeyedRequests.Original original;
        private final EncodedReply reply;

        /** Whether the entity's check of requests lets a copy have the reply. */
        private final Predicate<RequestDelivery> mayRead;

        private volatile boolean hasReachedSender;
        private boolean isQueuePassed;
        private boolean isFinal;
        private volatile boolean isResent;

        /** The latest copy that has arrived after the outcome, until its turn comes. */
        private final AtomicReference<@Nullable RequestDelivery> queuedCopy = new AtomicReference<>();

        private Entry(KeyedRequests.Original original, EncodedReply reply, Predicate<RequestDelivery> mayRead) {
            this.mayRead = mayRead;
            this.original = original;
            this.reply = reply;
        }

        /** Keeps the failure of a stored message until its sender has stopped resending it. */
        public void makeFinal() {
            isFinal = original.key() instanceof OutboxMessageKey;
        }

        /** An outbox that restarts fetches a reply again, and never means to repeat a message that has succeeded. */
        private boolean expectsCopies() {
            return isFinal
                    || !hasReachedSender
                    || (original.key() instanceof OutboxMessageKey && reply.status() == ReplyStatus.SUCCESS);
        }
    }

    public RecentOutcomes(KeyedRequests table, BiConsumer<Duration, Runnable> scheduler) {
        this.table = table;
        this.scheduler = scheduler;
    }

    /** Records the outcome that a request is about to get. The activation must put the result into its mailbox. */
    public Entry add(
            RequestDelivery delivery, Class<?> requestType, EncodedReply reply, Predicate<RequestDelivery> mayRead) {
        Entry entry = new Entry(KeyedRequests.Original.of(delivery, requestType), reply, mayRead);
        entry.hasReachedSender = isAwaited(delivery);
        entries.put(entry.original.id(), entry);
        return entry;
    }

    /** Returns whether there is an outcome for the request's key. Any thread may call this. */
    public boolean hasOutcomeFor(RequestDelivery delivery) {
        Entry entry = find(delivery);
        return entry != null
                && !(delivery.key() instanceof IdempotencyKey key && key.hasOtherPrincipalThan(entry.original.key()));
    }

    /** Keeps the outcome of an arriving copy, however long that has to queue. Any thread may call this. */
    public void onArrival(RequestDelivery delivery) {
        Entry entry = find(delivery);
        if (entry != null) {
            entry.queuedCopy.set(delivery);
        }
    }

    private @Nullable Entry find(RequestDelivery delivery) {
        KeyedRequestId id = delivery.key() == null || entries.isEmpty() ? null : KeyedRequestId.of(delivery);
        return id == null ? null : entries.get(id);
    }

    /** Answers a request if it is a copy of one that has an outcome here, or reuses the key of such a success. */
    public boolean tryAnswer(RequestDelivery delivery) {
        Entry entry = find(delivery);
        if (entry == null) {
            return false;
        }
        boolean isCopy = table.getsOutcomeOf(entry.original, entry.isQueuePassed, delivery);
        if (isCopy) {
            entry.isResent = true; // Before the next line, so that the removal timer sees at least one of the two.
        }
        entry.queuedCopy.compareAndSet(delivery, null);
        if (!isCopy) {
            EncodedReply refusal = entry.reply.status() == ReplyStatus.SUCCESS
                    ? table.findRefusalAfter(entry.original, entry.isQueuePassed, delivery)
                    : null;
            if (refusal != null) {
                delivery.replyTo().replyEncoded(refusal);
            }
            return refusal != null;
        }
        if (!entry.mayRead.test(delivery)) {
            delivery.replyTo()
                    .fail(
                            ReplyStatus.FORGOTTEN,
                            delivery.label() + " has refused this request, but an earlier attempt at it may have run");
            return true;
        }
        entry.hasReachedSender |= isAwaited(delivery);
        if (!entry.expectsCopies() && entry.isQueuePassed) {
            entries.remove(entry.original.id(), entry);
        }
        delivery.replyTo().replyEncoded(entry.reply);
        return true;
    }

    public void onQueuePassed(Entry entry) {
        entry.isQueuePassed = true;
        if (!entry.expectsCopies() || entries.size() > MAX_RETAINED) {
            entries.remove(entry.original.id(), entry);
        } else {
            scheduleRemoval(entry);
        }
    }

    private void scheduleRemoval(Entry entry) {
        entry.isResent = false;
        scheduler.accept(
                entry.original.key() instanceof IdempotencyKey ? CALLER_RETENTION : KeyedRequestId.MAX_RESEND_INTERVAL,
                () -> {
                    if ((entry.queuedCopy.get() != null && entry.equals(entries.get(entry.original.id())))
                            || (entry.isResent && (entry.isFinal || !entry.hasReachedSender))) {
                        scheduleRemoval(entry);
                    } else {
                        entries.remove(entry.original.id(), entry);
                    }
                });
    }

    /** Returns whether a reply to this copy would still reach its sender. */
    public static boolean isAwaited(RequestDelivery delivery) {
        long millis = delivery.replyTo().remainingMillis();
        return !delivery.replyTo().isFinished() && (millis < 0 || millis > REPLY_MARGIN_MILLIS);
    }
}
