package dev.muster.entities.entity;

import dev.muster.entities.behavior.WriteBlockedException.Kind;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.SenderHash;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireNames;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The asks and tells of one entity that queue up behind a blocked request. {@link Kind} lists the reasons for which a
 * request is blocked. Outbox messages, their replies and reminders never enter the backlog, because handling them may be
 * what unblocks it. The same goes for the ask of an entity that has no earlier request here, unless it is blocked too.
 *
 * <p>Requests are removed in arrival order, either to be handled or to fail without any effect. They are not returned
 * to the sender for a retry, which could arrive behind a later request.
 *
 * <ul>
 *   <li>An ask fails shortly before its caller's timeout, so the caller gets a definite failure and not a timeout.
 *   <li>A tell waits without a timeout, because nobody would learn of its failure.
 *   <li>When the backlog is stalled and an ask of another class has used half of its time, the blocked asks ahead of it
 *       fail. Behind a blocked tell, it is tried out of turn, and <em>passes</em> if it only reads. Later asks are
 *       then tried at once. This keeps an entity readable while one of its receivers is down.
 *   <li>When the shard stops, blocked asks that cannot be handed back fail after a short grace period, and tells may
 *       exceed the outbox's limit.
 *   <li>A request must not erase the entity if a message that arrived after it has written, because that write has been
 *       acknowledged.
 * </ul>
 *
 * <p>A tell that waits for room in a {@linkplain ReceiverWait cycle} may need the room of the tells behind it. Order is
 * promised only for each sender, so the tells of other entities are then <em>promoted</em> to the front. If that helps no
 * entity in the cycle for a second, the backlog <em>sheds</em>: it fails each tell that is blocked, until there is room.
 *
 * <p>{@code once} sends a request as a series of short attempts. Its position is reserved between two attempts.
 *
 * <p>Not thread safe: the entity's activation owns it.
 */
final class Backlog {
    /** The interval at which the owner calls {@link #tick}. */
    static final Duration TICK_INTERVAL = Duration.ofMillis(100);

    /** The time reserved for a failure to reach the caller before its timeout. */
    private static final long MAX_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    /** A backlog that has not moved for this long is stalled. */
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(1);
    /**
     * How long a request's position is reserved. Longer than the longest backoff between two attempts of {@code once}.
     */
    private static final long RESERVATION_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Tells that are still in a mailbox may end a deadlock, so it has to last for this many ticks. */
    private static final int DEADLOCK_TICKS = 10;

    private final long askTimeoutNanos;
    private final BiConsumer<RequestDelivery, String> onFailure;
    private final Set<Entry> queue = new LinkedHashSet<>();
    private final Set<Entry> asks = new LinkedHashSet<>();
    private final Map<String, Entry> byKey = new HashMap<>();

    /** The number of requests from each entity, by its {@link SenderHash}. */
    private final Map<Integer, Integer> countsBySender = new HashMap<>();

    /**
     * The idempotency keys that lost their reserved position, each with the time until which its next attempt must
     * fail.
     */
    private final Map<String, Long> overtakenKeys = new HashMap<>();

    /** The request that {@link #poll} returned last. It stays first in the queue until it is known not to block. */
    private @Nullable Entry running;
    /** The request that blocked last. */
    private @Nullable Entry blocked;

    private BooleanSupplier isUnblocked = () -> true;
    private String reason = "";
    private Kind kind = Kind.OUTBOX;

    /** A handler whose tell had no room runs again at most once for each tick, because its condition is only a hint. */
    private boolean awaitsTick;

    /** Read by other entities. Null unless the first request waits for a receiver, or the backlog is shedding. */
    private volatile @Nullable ReceiverWait receiverWait;

    private volatile int firstSender = SenderHash.NO_ENTITY;

    /** The senders whose first tell has been blocked in a cycle since the last progress. */
    private final Set<Integer> blockedSenders = new HashSet<>();

    private int deadlockedTicks;

    private long lastProgressNanos;
    /** An ask that has waited too long. The blocked requests ahead of it are failed so that it can run. */
    private @Nullable Entry urgentAsk;

    /** Whether an ask has passed the blocked tell, which shows that later ones would wait for it in vain too. */
    private boolean isPassable;

    /** Whether an ask has passed without its reply, which may acknowledge a write of the entity's own work. */
    private boolean hasPassedWithoutReply;

    private long overtakingWrites;
    private long askBytes;
    private long tellBytes;
    private boolean isClosing;
    private long closesAtNanos;

    private static final class Entry {
        private final int sender;
        private RequestDelivery delivery;
        private long expiresAtNanos;
        private long urgentAtNanos;
        private long overtakingWritesAtArrival;
        /** Whether it has been tried out of turn, and would write. */
        private boolean cannotPass;

        private boolean isPromoted;
        /**
         * Whether the last attempt of this {@code once} request has failed and its position is reserved for the next
         * attempt.
         */
        private boolean isReserved;

        Entry(RequestDelivery delivery) {
            this.delivery = delivery;
            this.sender = SenderHash.of(delivery);
        }

        @Nullable
        String key() {
            return delivery.key() instanceof IdempotencyKey key ? key.text() : null;
        }

        String requestName() {
            return delivery.request() instanceof EncodedValue encoded
                    ? encoded.name()
                    : WireNames.nameOf(delivery.request().getClass());
        }
    }

    /**
     * Creates an empty backlog.
     *
     * @param askTimeout applies to asks whose timeout is unknown
     * @param onFailure receives each request that is removed unhandled, with the error text for its caller
     */
    Backlog(Duration askTimeout, BiConsumer<RequestDelivery, String> onFailure, long nowNanos) {
        this.askTimeoutNanos = askTimeout.toNanos();
        this.onFailure = onFailure;
        this.lastProgressNanos = nowNanos;
    }

    /** Queues a request. Returns false if it is an ask and too many are waiting. */
    boolean add(RequestDelivery delivery, long nowNanos) {
        if (delivery.key() instanceof IdempotencyKey key && overtakenKeys.remove(key.text()) != null) {
            failOvertaken(new Entry(delivery));
            return true;
        }
        Entry earlier = delivery.key() instanceof IdempotencyKey key ? byKey.get(key.text()) : null;
        if (earlier != null) {
            if (!earlier.isReserved) {
                fail(earlier, "; the same key has been sent again");
            }
            askBytes += delivery.estimatedBytes() - earlier.delivery.estimatedBytes();
            earlier.delivery = delivery;
            earlier.isReserved = false;
            earlier.expiresAtNanos = nowNanos + expiresInNanos(delivery);
            return true;
        }
        boolean isAsk = !delivery.replyTo().isOneWay();
        if (isAsk && asks.size() >= Stash.MAX_REQUESTS) {
            return false;
        }
        Entry entry = new Entry(delivery);
        String key = entry.key();
        entry.expiresAtNanos = nowNanos + expiresInNanos(delivery);
        entry.urgentAtNanos = nowNanos + (key == null ? remainingNanos(delivery) : askTimeoutNanos) / 2;
        queue.add(entry);
        if (entry.sender != SenderHash.NO_ENTITY) {
            countsBySender.merge(entry.sender, 1, Integer::sum);
        }
        entry.overtakingWritesAtArrival = overtakingWrites;
        if (isAsk) {
            asks.add(entry);
            askBytes += delivery.estimatedBytes();
        } else {
            tellBytes += delivery.estimatedBytes();
        }
        if (key != null) {
            byKey.put(key, entry);
        }
        return true;
    }

    /** Returns whether a new request may be handled ahead of all that are waiting, even if it writes. */
    boolean mayBypass(RequestDelivery delivery) {
        boolean isBlocked = blocked != null && blocked == first();
        if (isBlocked && kind == Kind.PIPES && !isUnblocked.getAsBoolean()) {
            // Any other request without a key is refused at once, as it is without a backlog.
            return delivery.isPipeResult() || (!delivery.isTell() && delivery.key() == null);
        }
        if (delivery.isTell() || isWaitingToErase()) {
            return false;
        }
        if (delivery.key() instanceof IdempotencyKey key
                && (byKey.containsKey(key.text()) || overtakenKeys.containsKey(key.text()))) {
            return false;
        }
        int sender = SenderHash.of(delivery);
        return sender == SenderHash.UNKNOWN_ENTITY
                ? countsBySender.isEmpty()
                : sender != SenderHash.NO_ENTITY
                        && !countsBySender.containsKey(sender)
                        && !countsBySender.containsKey(SenderHash.UNKNOWN_ENTITY);
    }

    /** Returns whether this is the request that {@link #poll} has returned last. */
    @SuppressWarnings("ReferenceEquality") // Two requests may be equal.
    boolean isRunning(@Nullable Object request) {
        return running != null && running.delivery == request;
    }

    /** Records that the request whose turn it was waits for stored messages until the condition holds. */
    void block(String blockReason, boolean isErasure, BooleanSupplier condition) {
        block(blockReason, isErasure ? Kind.ERASURE : Kind.OUTBOX, condition);
    }

    /** Records that the request whose turn it was cannot be handled until the condition holds. */
    void block(String blockReason, Kind blockKind, BooleanSupplier condition) {
        Entry tried = running;
        if (tried != null && tried != first()) {
            tried.cannotPass = true;
            running = null;
            return;
        }
        if (tried != null && blockKind == Kind.ERASURE && isOvertakenByWrite()) {
            finishRunning(lastProgressNanos);
            onFailure.accept(
                    tried.delivery,
                    FailureCodec.overtakenText(tried.delivery.label()
                            + " was not erased, because a message that arrived after this request has changed it"));
            return;
        }
        receiverWait = null;
        deadlockedTicks = 0;
        kind = blockKind;
        awaitsTick = blockKind == Kind.RECEIVER;
        running = null;
        blocked = first();
        reason = blockReason;
        isUnblocked = condition;
    }

    /** Records that the tell whose turn it was waits for room at a receiver, or fails it if that wait cannot end. */
    void blockForReceiver(String blockReason, ReceiverWait wait) {
        Entry tell = running;
        if (tell != null && isShedding()) {
            wait.setExhausted(true);
            receiverWait = wait;
            if (wait.isDeadlocked()) {
                remove(tell);
                onFailure.accept(
                        tell.delivery,
                        tell.delivery.label() + " cannot handle a tell: " + blockReason
                                + " and waits for this entity in turn; send fewer tells from each handler, or raise muster.memory-budget");
                return;
            }
        }
        block(blockReason, Kind.RECEIVER, wait::hasRoom);
        wait.setExhausted(false);
        receiverWait = wait;
        firstSender = blocked == null ? SenderHash.NO_ENTITY : blocked.sender;
    }

    /** Thread safe. */
    @Nullable
    ReceiverWait receiverWait() {
        return receiverWait;
    }

    /** Returns the {@link SenderHash} of the request whose turn it is. Thread safe; the result may be stale. */
    int firstSender() {
        return firstSender;
    }

    /** Returns whether this request has its turn in order to free the room for which a cycle is waiting. */
    boolean breaksCycle(Object request) {
        return running != null && isRunning(request) && (running.isPromoted || isShedding());
    }

    /** Returns whether this request has its turn during a deadlock. */
    boolean isShedding(@Nullable Object request) {
        return isShedding() && isRunning(request);
    }

    private boolean isShedding() {
        return deadlockedTicks >= DEADLOCK_TICKS;
    }

    private void endReceiverWait() {
        receiverWait = null;
        deadlockedTicks = 0;
        blockedSenders.clear();
    }

    /** Promotes other tells if the first one waits in a cycle, and starts shedding if none is left for long enough. */
    private void breakCycle() {
        ReceiverWait wait = receiverWait;
        Entry first = first();
        if (wait == null || isShedding()) {
            return;
        }
        if (first == null || first != blocked || !wait.isInCycle()) {
            wait.setExhausted(false);
            deadlockedTicks = 0;
            blockedSenders.clear();
            return;
        }
        blockedSenders.add(first.sender);
        if (tryPromote()) {
            receiverWait = null;
            deadlockedTicks = 0;
            blocked = null;
            return;
        }
        wait.setExhausted(true);
        deadlockedTicks = wait.isDeadlocked() ? deadlockedTicks + 1 : 0;
        if (isShedding()) {
            blocked = null;
        }
    }

    /** Moves the tells of one entity to the front. It prefers the entity with the most, which frees the most room. */
    private boolean tryPromote() {
        List<Integer> senders = countsBySender.entrySet().stream()
                .sorted(Map.Entry.<Integer, Integer>comparingByValue()
                        .reversed()
                        .thenComparing(Map.Entry::getKey))
                .map(Map.Entry::getKey)
                .toList();
        for (int sender : senders) {
            List<Entry> promoted = blockedSenders.contains(sender) ? List.of() : findLeadingTells(sender);
            if (!promoted.isEmpty()) {
                List<Entry> all = List.copyOf(queue);
                all.forEach(entry -> entry.isPromoted = false);
                promoted.forEach(entry -> entry.isPromoted = true);
                queue.clear();
                queue.addAll(promoted);
                queue.addAll(all);
                return true;
            }
        }
        return false;
    }

    /** Returns the tells of an entity that come before any other request that it may have sent. */
    private List<Entry> findLeadingTells(int sender) {
        return queue.stream()
                .filter(entry -> entry.sender != SenderHash.NO_ENTITY)
                .filter(entry -> entry.sender == sender
                        || entry.sender == SenderHash.UNKNOWN_ENTITY
                        || sender == SenderHash.UNKNOWN_ENTITY)
                .takeWhile(entry -> entry.sender == sender && entry.delivery.isTell())
                .toList();
    }

    /** Returns whether this request is being tried ahead of a blocked tell, so that it must not write. */
    @SuppressWarnings("ReferenceEquality") // Two requests may be equal.
    boolean isPassing(@Nullable Object request) {
        return running != null && running.delivery == request && running != first();
    }

    /** Returns whether this request is the one whose turn it is, and must not erase the entity anymore. */
    @SuppressWarnings("ReferenceEquality") // Two requests may be equal.
    boolean mustNotErase(@Nullable Object request) {
        return running != null && running.delivery == request && isOvertakenByWrite();
    }

    private boolean isOvertakenByWrite() {
        return running != null && running.overtakingWritesAtArrival != overtakingWrites;
    }

    /** Records that the ask that is passing has deferred its reply. */
    void onPassedWithoutReply() {
        hasPassedWithoutReply = true;
    }

    /**
     * Records a write of an input that has bypassed the backlog. A waiting erasure is tried again at once, so that its
     * caller gets the refusal without delay.
     *
     * @param isMessage whether the input is an outbox message, as opposed to the entity's own work
     */
    void onBypassingWrite(boolean isMessage) {
        if (isMessage || hasPassedWithoutReply) {
            overtakingWrites++;
            if (isWaitingToErase()) {
                unblock();
            }
        }
    }

    /** Keeps a request in its place and returns true, if it is the one that {@link #poll} has returned last. */
    @SuppressWarnings("ReferenceEquality") // Two tells may be equal.
    boolean tryPutBack(RequestDelivery delivery) {
        boolean isRunning = running != null && running.delivery == delivery;
        running = isRunning ? null : running;
        return isRunning;
    }

    /** Lets the first request be tried again, because the instance that blocked it is gone. */
    void unblock() {
        isUnblocked = () -> true;
    }

    /**
     * Returns the next request to handle, or null if none can be. Call {@link #block} if it turns out to be blocked.
     */
    @Nullable
    RequestDelivery poll(long nowNanos) {
        finishRunning(nowNanos);
        for (Entry first = first(); first != null; first = first()) {
            firstSender = first.sender;
            ReceiverWait wait = receiverWait;
            if (wait != null && first != blocked && !(isShedding() && wait.isDeadlocked())) {
                endReceiverWait();
            }
            boolean isOverdue = isOverdue(nowNanos);
            if (removeIfExpired(first, nowNanos)) {
                continue;
            }
            if (first.isReserved) {
                if (urgentAsk != null && urgentAsk != first) {
                    overtakenKeys.put(first.key(), first.expiresAtNanos);
                } else if (!isOverdue) {
                    return null;
                }
                remove(first);
            } else if (first != blocked || (!awaitsTick && isUnblocked.getAsBoolean())) {
                running = first;
                return first.delivery;
            } else if (first.delivery.isTell()) {
                running = findAskToPass(first);
                return running == null ? null : running.delivery;
            } else if (isOverdue) {
                remove(first);
                fail(first, "; nothing was stored, and its shard is moving");
            } else if (urgentAsk != null && urgentAsk != first) {
                removeAsOvertaken(first);
            } else {
                return null;
            }
        }
        return null;
    }

    /** Returns the oldest ask that may be tried ahead of a blocked tell. One with a key always stores its reply. */
    private @Nullable Entry findAskToPass(Entry tell) {
        if (urgentAsk == null && !isPassable) {
            return null;
        }
        String blockedName = tell.requestName();
        for (Entry ask : asks) {
            if (!ask.cannotPass && ask.key() == null && !ask.requestName().equals(blockedName)) {
                return ask;
            }
            if (urgentAsk == null || ask == urgentAsk) {
                urgentAsk = null;
                return null;
            }
        }
        return null;
    }

    /** Returns whether the shard is stopping, and its grace period is over. */
    boolean isOverdue(long nowNanos) {
        return isClosing && nowNanos - closesAtNanos >= 0;
    }

    /**
     * Fails the asks that have timed out. If the backlog is stalled, selects an ask that may overtake the blocked
     * requests.
     */
    void tick(long nowNanos) {
        awaitsTick = false;
        finishRunning(nowNanos);
        List.copyOf(asks).forEach(ask -> removeIfExpired(ask, nowNanos));
        breakCycle();
        overtakenKeys.values().removeIf(untilNanos -> nowNanos - untilNanos >= 0);
        if (isOverdue(nowNanos) && kind == Kind.OUTBOX && blocked != null && blocked.delivery.isTell()) {
            unblock(); // It may exceed the outbox's limit now, at the rate that applies to messages.
        }
        if (blocked == null || nowNanos - lastProgressNanos < STALL_NANOS) {
            return;
        }
        // Another request of the same class would most likely block, too.
        String blockedName = blocked.requestName();
        for (Entry ask : asks) {
            if (nowNanos - ask.urgentAtNanos >= 0
                    && !ask.isReserved
                    && !ask.requestName().equals(blockedName)) {
                urgentAsk = ask;
            }
        }
    }

    /** Restarts the wait for progress, because no outbox message can be sent without a node lease. */
    void excuseStall(long nowNanos) {
        lastProgressNanos = nowNanos;
    }

    /** Keeps the reserved positions, because their senders cannot send the next attempts now. */
    void extendReservations(long nowNanos) {
        for (Entry entry : byKey.values()) {
            if (entry.isReserved) {
                entry.expiresAtNanos = nowNanos + RESERVATION_NANOS;
            }
        }
    }

    /** Starts the grace period before the shard moves. */
    void startHandOffGracePeriod(long endNanos) {
        if (!isClosing) {
            isClosing = true;
            closesAtNanos = endNanos;
        }
    }

    /** Removes and returns all requests that have been neither handled nor failed. */
    List<RequestDelivery> drain() {
        List<RequestDelivery> waiting = queue.stream()
                .filter(entry -> entry != running && !entry.isReserved)
                .map(entry -> entry.delivery)
                .toList();
        List.copyOf(queue).forEach(this::remove);
        return waiting;
    }

    /**
     * Offers each waiting request to {@code tryTake}, in order, and removes those that it has taken. A reserved position
     * is offered as the attempt that has failed.
     */
    void removeIf(Predicate<RequestDelivery> tryTake) {
        removeIf(tryTake, (delivery, isOvertaken) -> {});
    }

    /** Also passes each removed request to {@code onRemoved}, with whether it must not erase the entity anymore. */
    void removeIf(Predicate<RequestDelivery> tryTake, BiConsumer<RequestDelivery, Boolean> onRemoved) {
        for (Entry entry : List.copyOf(queue)) {
            if (entry != running && tryTake.test(entry.delivery)) {
                remove(entry);
                onRemoved.accept(entry.delivery, entry.overtakingWritesAtArrival != overtakingWrites);
            }
        }
    }

    /** Returns whether a waiting request, or the failed attempt of a reserved position, meets the condition. */
    boolean anyMatch(Predicate<RequestDelivery> condition) {
        return queue.stream().anyMatch(entry -> entry != running && condition.test(entry.delivery));
    }

    long askBytes() {
        return askBytes;
    }

    long tellBytes() {
        return tellBytes;
    }

    int askCount() {
        return asks.size();
    }

    int tellCount() {
        return queue.size() - asks.size();
    }

    /** Returns the number of requests that are waiting, not counting the one being handled. */
    int size() {
        return queue.size() - (running == null ? 0 : 1);
    }

    /** Returns whether this backlog has nothing left to do. */
    boolean isFinished() {
        return size() == 0 && overtakenKeys.isEmpty();
    }

    /** Returns whether the first request is waiting to erase the entity. */
    boolean isWaitingToErase() {
        return kind == Kind.ERASURE && blocked != null && blocked == first();
    }

    private void finishRunning(long nowNanos) {
        Entry finished = running;
        if (finished == null) {
            return;
        }
        if (finished == first()) {
            lastProgressNanos = nowNanos;
            isPassable = false;
            blockedSenders.clear();
        } else {
            isPassable = true;
            asks.stream().takeWhile(ask -> ask != finished).toList().forEach(this::removeAsOvertaken);
        }
        remove(finished);
    }

    private void removeAsOvertaken(Entry ask) {
        remove(ask);
        if (ask.isReserved) {
            overtakenKeys.put(ask.key(), ask.expiresAtNanos);
        } else {
            failOvertaken(ask);
        }
    }

    /**
     * Fails an ask whose time is up, and returns whether it was removed. A {@code once} request stays in the queue to
     * reserve its position.
     */
    private boolean removeIfExpired(Entry entry, long nowNanos) {
        boolean isLate = nowNanos - entry.expiresAtNanos >= 0
                || (!entry.isReserved && entry.delivery.replyTo().isFinished());
        if (!isLate || entry.delivery.replyTo().isOneWay()) {
            return false;
        }
        if (!entry.isReserved) {
            fail(entry, "; nothing was stored, ask again later");
            if (entry.key() != null) {
                entry.isReserved = true;
                entry.expiresAtNanos = nowNanos + RESERVATION_NANOS;
                return false;
            }
        }
        remove(entry);
        return true;
    }

    private void fail(Entry entry, String outcome) {
        onFailure.accept(entry.delivery, describeWait(entry) + outcome);
    }

    private void failOvertaken(Entry entry) {
        onFailure.accept(entry.delivery, FailureCodec.overtakenText(describeWait(entry)));
    }

    private String describeWait(Entry entry) {
        String cause = entry == blocked ? " cannot do this yet: " : " is holding back an earlier request: ";
        return entry.delivery.label() + cause + reason;
    }

    private void remove(Entry entry) {
        int bytes = 0;
        if (queue.remove(entry)) {
            bytes = entry.delivery.estimatedBytes();
            countsBySender.computeIfPresent(entry.sender, (sender, count) -> count == 1 ? null : count - 1);
        }
        if (asks.remove(entry)) {
            askBytes -= bytes;
        } else {
            tellBytes -= bytes;
        }
        byKey.remove(entry.key());
        running = running == entry ? null : running;
        urgentAsk = urgentAsk == entry ? null : urgentAsk;
        assert queue.size() >= Math.max(asks.size(), byKey.size()) && queue.isEmpty() == (askBytes + tellBytes == 0);
    }

    private @Nullable Entry first() {
        return queue.isEmpty() ? null : queue.iterator().next();
    }

    private long expiresInNanos(RequestDelivery delivery) {
        long remaining = remainingNanos(delivery);
        return remaining - Math.min(MAX_MARGIN_NANOS, remaining / 2);
    }

    private long remainingNanos(RequestDelivery delivery) {
        long millis = delivery.replyTo().remainingMillis();
        return millis < 0 ? askTimeoutNanos : TimeUnit.MILLISECONDS.toNanos(millis);
    }
}
