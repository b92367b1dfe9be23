package dev.muster.entities.queue;

import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.InputKind;
import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.entities.foundation.request.RemoteOrigin;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.request.RequestObstacle.Fate;
import dev.muster.entities.foundation.request.SenderHash;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The inputs that one entity has taken from its mailbox and cannot handle yet, in arrival order.
 *
 * <pre>
 *   mailbox --offer--&gt; ARRIVED --poll--&gt; its turn --tryHold, block--&gt; HELD --pollHeld--&gt; its turn again
 * </pre>
 *
 * <p>Inputs of any kind wait as <em>arrived</em> while the entity recovers, writes or backs off. A request whose turn
 * has come is <em>held</em> if it has a {@link Blocker}, or if held requests are ahead of it. So every held request is
 * older than every arrived one. {@link RequestObstacle} decides which inputs pass the held requests.
 *
 * <p>A held request leaves only to be handled, to move with its shard, or to fail without any effect. A tell has no
 * timeout, because nobody would learn of its failure. An ask fails shortly before its caller's timeout, so that the
 * caller gets a definite failure. A keyed ask is a series of short attempts, and its position is <em>reserved</em>
 * between two of them.
 *
 * <p>Not thread safe: the entity's activation owns it. Other threads may read the sizes, and may get stale ones.
 *
 * @param <I> the inputs
 */
@Pure
public class RequestQueue<I extends RequestQueue.Input> {
    /** The interval at which the owner calls {@link #tick} while requests are held. */
    public static final Duration TICK_INTERVAL = Duration.ofMillis(100);

    /**
     * The most polls, and the most asks without a key, that can have arrived. As many asks can be held. Tells and keyed
     * asks are limited only by the memory budget, and the entity's own inputs at their source.
     */
    public static final int MAX_ASKS = 1000;

    /** The time reserved for a failure to reach the caller before its timeout. */
    private static final long MAX_MARGIN_NANOS = Duration.ofMillis(300).toNanos();

    /** The queue is stalled if no held request has run for this long. */
    private static final long STALL_NANOS = Duration.ofSeconds(1).toNanos();

    /** Longer than the longest backoff between two attempts of a keyed ask. */
    private static final long RESERVATION_NANOS = Duration.ofSeconds(2).toNanos();

    private final Owner owner;
    private final Deque<I> arrived = new ArrayDeque<>();
    private int arrivedRequests;
    private int arrivedTells;
    private int arrivedPlainAsks;
    private int arrivedPolls;
    private long arrivedBytes;

    /** How many of the oldest arrived requests have waited for a restart backoff. */
    private int backedOffCount;

    /** Null while no request is held, so that an ordinary queue stays small. */
    private @Nullable Held<I> held;

    /** A message for an entity. */
    public interface Input {
        /** Returns null unless the input has been routed to the entity. */
        @Nullable
        RequestDelivery request();
    }

    /** The source of the queue's time, and the receiver of the requests that leave it unhandled. */
    public interface Owner {
        long nanoTime();

        /** Returns the timeout of an ask that has not stated its own. */
        Duration askTimeout();

        void onRefused(RequestDelivery request, Refusal refusal, String text);
    }

    /** Why a request leaves the queue unhandled. */
    public enum Refusal {
        /** The request has waited in vain. */
        UNAVAILABLE,
        /** An attempt of a keyed ask has ended, and the next one will take its place. */
        POSITION_RESERVED,
        /** A later request of its sender goes ahead, so it must not be sent again. */
        OVERTAKEN,
        FULL
    }

    private static final class Entry<I extends Input> {
        private final InputKind kind;
        private final int sender;
        private I input;
        private long expiresAtNanos;
        private boolean isReserved;
        private boolean isPromoted;
        private boolean awaitsRelease;

        Entry(I input, InputKind kind) {
            this.input = input;
            this.kind = kind;
            this.sender = SenderHash.of(request());
        }

        RequestDelivery request() {
            return Objects.requireNonNull(input.request());
        }

        @Nullable
        String key() {
            return keyOf(request());
        }
    }

    private static final class Held<I extends Input> {
        private final Set<Entry<I>> entries = new LinkedHashSet<>();
        private final Set<Entry<I>> asks = new LinkedHashSet<>();
        private final Set<Entry<I>> queries = new LinkedHashSet<>();
        private final Map<String, Entry<I>> byKey = new HashMap<>();

        /** The number of requests from each entity, by its {@link SenderHash}. */
        private final Map<Integer, Integer> countsBySender = new HashMap<>();

        /** The keys that have lost their reserved position, each with the time until which its next attempt fails. */
        private final Map<String, Long> overtakenKeys = new HashMap<>();

        private final CycleBreaker cycle = new CycleBreaker();

        /** What the first request waits for. Null if it has not been tried since it became the first. */
        private @Nullable Blocker blocker;

        /** The last blocker, which explains the wait of the requests behind it. */
        private Blocker lastBlocker = Blocker.NO_LEASE;

        /** The request that {@link #pollHeld} has returned last. It stays first until it is known not to block. */
        private @Nullable Entry<I> running;

        private volatile int firstSender = SenderHash.NO_ENTITY;
        private long lastProgressNanos;
        private long askBytes;
        private long tellBytes;
        private int plainAskCount;
        private boolean isClosing;
        private long closesAtNanos;

        @Nullable
        Entry<I> first() {
            return entries.isEmpty() ? null : entries.iterator().next();
        }
    }

    public RequestQueue(Owner owner) {
        this.owner = owner;
    }

    // Arrived inputs

    /** Adds an input. Returns false if it is an ask or a poll and too many have arrived, so that it has to be refused. */
    public final boolean offer(I input) {
        RequestDelivery request = input.request();
        if (request != null
                && (isPlainAsk(request) ? arrivedPlainAsks : request.key() instanceof WatchKey ? arrivedPolls : 0)
                        >= MAX_ASKS) {
            return false;
        }
        count(input, 1);
        return arrived.add(input);
    }

    /** Makes a request whose turn had come the oldest one again. */
    public final void putBack(I input) {
        if (held != null && isRunning(input.request())) {
            held.running = null;
        } else {
            count(input, 1);
            arrived.addFirst(input);
        }
    }

    /** Like {@link #putBack}, for a member of a failed group, which has been ahead of the held requests too. */
    public final void putBackFirst(I input) {
        Held<I> line = held;
        RequestDelivery request = Objects.requireNonNull(input.request());
        if (line == null || isRunning(request) || !request.isFromCaller()) {
            putBack(input);
            return;
        }
        Entry<I> entry = add(line, input, kindOf(line, request, false));
        if (entry != null) {
            moveToFront(line, List.of(entry));
        }
    }

    public final @Nullable I peek() {
        return arrived.peek();
    }

    /** Removes and returns the oldest arrived input, if there is one. */
    public final @Nullable I poll() {
        I next = arrived.poll();
        if (next != null) {
            count(next, -1);
        }
        return next;
    }

    private void count(I input, int sign) {
        RequestDelivery request = input.request();
        if (request != null) {
            arrivedRequests += sign;
            arrivedTells += request.isTell() ? sign : 0;
            arrivedPlainAsks += isPlainAsk(request) ? sign : 0;
            arrivedPolls += request.key() instanceof WatchKey ? sign : 0;
            arrivedBytes += (long) sign * request.estimatedBytes();
            backedOffCount = Math.max(0, backedOffCount + Math.min(0, sign));
        }
    }

    /** Includes outbox messages, which their senders repeat in order. */
    private static boolean isPlainAsk(RequestDelivery request) {
        return !request.isTell() && !(request.key() instanceof IdempotencyKey || request.key() instanceof WatchKey);
    }

    /** Notes that the arrived requests are waiting for a restart backoff. */
    public final void markBackedOff() {
        backedOffCount = arrivedRequests;
    }

    public final boolean hasBackedOffTells() {
        return backedOffCount > 0;
    }

    // Held requests

    /** Returns what a request would wait for behind the held ones, or null if none is held. */
    public final @Nullable RequestObstacle obstacle() {
        Held<I> line = held;
        Blocker blocker = line == null ? null : line.blocker;
        return line == null ? null : blocker == null ? RequestObstacle.EARLIER_REQUESTS : blocker.obstacle();
    }

    /**
     * Holds a request whose turn has come, if the table makes it wait behind the held ones. Returns false if it passes
     * them, or if its obstacle refuses it.
     */
    public final boolean tryHold(I input, boolean isQuery) {
        Held<I> line = held;
        if (line == null) {
            return false;
        }
        RequestDelivery request = Objects.requireNonNull(input.request());
        if (line.overtakenKeys.remove(keyOf(request)) != null) {
            owner.onRefused(request, Refusal.OVERTAKEN, describeWait(line, request, false));
            return true;
        }
        InputKind kind = kindOf(line, request, isQuery);
        Fate fate = Objects.requireNonNull(obstacle()).fateOf(kind);
        boolean waits = fate == Fate.WAITS
                || (fate == Fate.PASSES_IF_STALLED && !(isStalled(line) && line.queries.isEmpty()))
                || line.byKey.containsKey(keyOf(request));
        if (waits && !line.entries.isEmpty()) {
            add(line, input, kind);
            return true;
        }
        return false;
    }

    private InputKind kindOf(Held<I> line, RequestDelivery request, boolean isQuery) {
        if (!request.isFromCaller() || (request.isPipeResult() && obstacle() != RequestObstacle.NO_LEASE)) {
            return InputKind.OWN_WORK;
        } else if (request.isTell()) {
            return InputKind.TELL;
        }
        int sender = SenderHash.of(request);
        boolean isFirstOfEntity = sender == SenderHash.UNKNOWN_ENTITY
                ? line.countsBySender.isEmpty()
                : sender != SenderHash.NO_ENTITY
                        && !line.countsBySender.containsKey(sender)
                        && !line.countsBySender.containsKey(SenderHash.UNKNOWN_ENTITY);
        if (isFirstOfEntity) {
            return InputKind.CALLBACK;
        }
        return request.key() != null ? InputKind.KEYED_ASK : isQuery ? InputKind.QUERY : InputKind.ASK;
    }

    /** Holds a request that cannot run in its turn. One that has passed the held requests joins them at the end. */
    public final void block(I input, Blocker blocker) {
        if (held == null) {
            held = new Held<>();
            held.lastProgressNanos = owner.nanoTime();
        }
        Held<I> line = held;
        RequestDelivery request = Objects.requireNonNull(input.request());
        boolean awaitsRelease = blocker.obstacle() == RequestObstacle.ASK_NEEDS_RELEASE;
        boolean followsAsks = obstacle() == RequestObstacle.ASK_NEEDS_RELEASE;
        boolean awaitsWithAsks = followsAsks && blocker.obstacle() == RequestObstacle.TELL_NEEDS_RELEASE;
        if (followsAsks && !awaitsRelease && !awaitsWithAsks) {
            overtake(line, entry -> true);
        }
        Entry<I> entry = isRunning(request) ? line.running : add(line, input, kindOf(line, request, false));
        line.running = line.running == entry ? null : line.running;
        if (entry == null) {
            return;
        }
        entry.awaitsRelease = awaitsRelease;
        if (awaitsWithAsks) { // The asks stay ahead of the tell, and from now on hold up what it does.
            line.blocker = Objects.requireNonNull(line.blocker).as(RequestObstacle.TELL_NEEDS_RELEASE);
            line.lastBlocker = blocker;
        } else if (entry == line.first() || blocker.obstacle() == RequestObstacle.NO_LEASE) {
            boolean precedesTell =
                    awaitsRelease && heldTells() > 0 && lastObstacle() == RequestObstacle.TELL_NEEDS_RELEASE;
            blockFirst(line, entry, precedesTell ? blocker.as(RequestObstacle.TELL_NEEDS_RELEASE) : blocker);
        }
    }

    private void blockFirst(Held<I> line, Entry<I> entry, Blocker blocker) {
        line.blocker = blocker;
        line.lastBlocker = blocker;
        line.firstSender = entry.sender;
        if (line.cycle.onBlocked(blocker.receiverWait())) {
            remove(line, entry);
            owner.onRefused(
                    entry.request(),
                    Refusal.UNAVAILABLE,
                    entry.request().label() + " cannot handle a tell: " + blocker.reason()
                            + " and waits for this entity in turn; send fewer tells from each handler, or raise"
                            + " muster.memory-budget");
        } else if (blocker.obstacle() == RequestObstacle.ASK_NEEDS_RELEASE
                && !line.entries.stream().allMatch(other -> other.awaitsRelease)) {
            overtake(line, other -> other == entry);
        } else if (blocker.obstacle() == RequestObstacle.NO_LEASE && !line.asks.isEmpty()) {
            for (Entry<I> ask : List.copyOf(line.asks)) {
                fail(line, ask, Refusal.UNAVAILABLE, "; nothing was done");
                remove(line, ask);
            }
            line.blocker = blocker;
        }
    }

    /** Returns null if the request has been refused. */
    private @Nullable Entry<I> add(Held<I> line, I input, InputKind kind) {
        RequestDelivery request = Objects.requireNonNull(input.request());
        Entry<I> entry = line.byKey.get(keyOf(request));
        if (entry != null) {
            fail(line, entry, Refusal.POSITION_RESERVED, "; the same key has been sent again");
            line.askBytes -= entry.request().estimatedBytes();
            entry.input = input;
            entry.isReserved = false;
        } else if (isPlainAsk(request) && line.plainAskCount >= MAX_ASKS) {
            owner.onRefused(request, Refusal.FULL, "has " + line.entries.size() + " requests waiting");
            return null;
        } else {
            entry = new Entry<>(input, kind);
            index(line, entry);
        }
        long remainingMillis = request.replyTo().remainingMillis();
        long remainingNanos = remainingMillis < 0
                ? owner.askTimeout().toNanos()
                : Math.min(remainingMillis, Long.MAX_VALUE / 1_000_000) * 1_000_000;
        entry.expiresAtNanos = owner.nanoTime() + remainingNanos - Math.min(MAX_MARGIN_NANOS, remainingNanos / 2);
        line.tellBytes += request.isTell() ? request.estimatedBytes() : 0;
        line.askBytes += request.isTell() ? 0 : request.estimatedBytes();
        return entry;
    }

    private void index(Held<I> line, Entry<I> entry) {
        line.entries.add(entry);
        if (entry.sender != SenderHash.NO_ENTITY) {
            line.countsBySender.merge(entry.sender, 1, Integer::sum);
        }
        if (!entry.request().isTell()) {
            line.asks.add(entry);
        }
        if (entry.kind == InputKind.QUERY) {
            line.queries.add(entry);
        }
        String key = entry.key();
        if (key != null) {
            line.byKey.put(key, entry);
        }
        line.plainAskCount += isPlainAsk(entry.request()) ? 1 : 0;
    }

    private void remove(Held<I> line, Entry<I> entry) {
        if (entry == line.first() && obstacle() != RequestObstacle.NO_LEASE) {
            line.blocker = null;
        }
        line.entries.remove(entry);
        line.blocker = line.entries.isEmpty() ? null : line.blocker;
        line.countsBySender.computeIfPresent(entry.sender, (sender, count) -> count == 1 ? null : count - 1);
        if (line.asks.remove(entry)) {
            line.askBytes -= entry.request().estimatedBytes();
        } else {
            line.tellBytes -= entry.request().estimatedBytes();
        }
        line.queries.remove(entry);
        line.byKey.remove(entry.key());
        line.plainAskCount -= isPlainAsk(entry.request()) ? 1 : 0;
        line.running = line.running == entry ? null : line.running;
        assert line.entries.isEmpty() == (line.askBytes + line.tellBytes == 0);
    }

    /** Is called before the handler of a request. The earlier asks of its sender that wait for a release then fail. */
    public final void onHandlerStarting(RequestDelivery later) {
        Held<I> line = held;
        if (line != null && obstacle() == RequestObstacle.ASK_NEEDS_RELEASE) {
            overtake(line, entry -> mayHaveSameSender(entry.request(), later));
        }
    }

    /** An entity keeps its identity when it moves to another node. */
    private static boolean mayHaveSameSender(RequestDelivery earlier, RequestDelivery later) {
        return Objects.equals(RemoteOrigin.of(earlier.replyTo()), RemoteOrigin.of(later.replyTo()))
                || (earlier.senderStay() != RequestDelivery.NO_STAY && later.senderStay() != RequestDelivery.NO_STAY);
    }

    private void overtake(Held<I> line, Predicate<Entry<I>> condition) {
        for (Entry<I> ask : line.asks.stream().filter(condition).toList()) {
            if (ask.isReserved) {
                line.overtakenKeys.put(ask.key(), ask.expiresAtNanos);
            }
            fail(line, ask, Refusal.OVERTAKEN, "");
            remove(line, ask);
        }
    }

    /** Returns the next held request that may run, or null. Call {@link #block} if it turns out to be blocked. */
    public final @Nullable I pollHeld() {
        Held<I> line = held;
        if (line == null) {
            return null;
        }
        finishRunning(line);
        for (Entry<I> first = line.first(); first != null; first = line.first()) {
            line.firstSender = first.sender;
            if (removeIfExpired(line, first)) {
                continue;
            }
            if (line.blocker == null) {
                line.cycle.onUnblocked();
            } else if (hasEnded(line.blocker, first)) {
                line.blocker = null;
            }
            if (!first.isReserved && line.blocker == null) {
                line.running = first;
                return first.input;
            }
            if (first.request().isTell() || !isOverdue()) {
                return pollQuery(line);
            }
            fail(line, first, Refusal.UNAVAILABLE, "; nothing was stored, and its shard is moving");
            remove(line, first);
        }
        held = line.overtakenKeys.isEmpty() ? null : line;
        return null;
    }

    /** A tell that cannot move with its stopping shard would be lost, whereas its messages can wait in the store. */
    private boolean hasEnded(Blocker blocker, Entry<I> first) {
        return blocker.isOver().getAsBoolean()
                || (blocker.obstacle() == RequestObstacle.OUTBOX
                        && first.request().isTell()
                        && isOverdue());
    }

    /** Returns the held request behind the one that is being handled, or null if there is none that could follow at once. */
    public final @Nullable I peekHeld() {
        Held<I> line = held;
        if (line == null || line.running == null || line.blocker != null) {
            return null;
        }
        Entry<I> next = line.entries.stream().skip(1).findFirst().orElse(null);
        return next == null || next.isReserved || hasExpired(next) ? null : next.input;
    }

    /** Returns the request that {@link #peekHeld} has just returned, like {@link #pollHeld}. */
    public final I pollPeeked() {
        Held<I> line = Objects.requireNonNull(held);
        finishRunning(line);
        Entry<I> first = Objects.requireNonNull(line.first());
        line.firstSender = first.sender;
        line.running = first;
        return first.input;
    }

    private void finishRunning(Held<I> line) {
        if (line.running != null) {
            line.lastProgressNanos = owner.nanoTime();
            line.cycle.onProgress();
            remove(line, line.running);
        }
    }

    private @Nullable I pollQuery(Held<I> line) {
        if (line.queries.isEmpty()
                || !isStalled(line)
                || Objects.requireNonNull(obstacle()).fateOf(InputKind.QUERY) == Fate.WAITS) {
            return null;
        }
        Entry<I> query = line.queries.iterator().next();
        remove(line, query);
        return query.input;
    }

    private boolean isStalled(Held<I> line) {
        return owner.nanoTime() - line.lastProgressNanos >= STALL_NANOS;
    }

    /**
     * Fails the held asks whose time is up, and helps a blocked tell out of a cycle.
     *
     * @param areSendersHolding whether the senders cannot make their next attempts, so that no reservation may end
     */
    public final void tick(boolean areSendersHolding) {
        Held<I> line = held;
        if (line == null) {
            return;
        }
        long nowNanos = owner.nanoTime();
        for (Entry<I> ask : List.copyOf(line.asks)) {
            if (ask.isReserved && areSendersHolding) {
                ask.expiresAtNanos = nowNanos + RESERVATION_NANOS;
            } else if (ask != line.running) {
                removeIfExpired(line, ask);
            }
        }
        line.overtakenKeys.values().removeIf(untilNanos -> nowNanos - untilNanos >= 0);
        if (line.blocker != null && line.cycle.tick(line.firstSender, blocked -> tryPromote(line, blocked))) {
            line.blocker = null;
        }
        held = line.entries.isEmpty() && line.overtakenKeys.isEmpty() ? null : line;
    }

    /** Fails an ask whose time is up, and returns whether it was removed. A keyed one stays, to reserve its position. */
    private boolean removeIfExpired(Held<I> line, Entry<I> entry) {
        if (!hasExpired(entry)) {
            return false;
        }
        boolean reserves = entry.key() != null && !entry.isReserved;
        fail(
                line,
                entry,
                reserves ? Refusal.POSITION_RESERVED : Refusal.UNAVAILABLE,
                "; nothing was stored, ask again later");
        if (reserves) {
            entry.isReserved = true;
            entry.expiresAtNanos = owner.nanoTime() + RESERVATION_NANOS;
        } else {
            remove(line, entry);
        }
        return !reserves;
    }

    private boolean hasExpired(Entry<I> entry) {
        RequestDelivery request = entry.request();
        return !request.isTell()
                && (owner.nanoTime() - entry.expiresAtNanos >= 0
                        || (!entry.isReserved && request.replyTo().isFinished()));
    }

    /** The attempt of a reserved position has failed before. */
    private void fail(Held<I> line, Entry<I> entry, Refusal refusal, String outcome) {
        if (!entry.isReserved) {
            boolean isBlocked = entry.awaitsRelease || (entry == line.first() && line.blocker != null);
            owner.onRefused(entry.request(), refusal, describeWait(line, entry.request(), isBlocked) + outcome);
        }
    }

    private String describeWait(Held<I> line, RequestDelivery request, boolean isBlocked) {
        return request.label()
                + (isBlocked ? " cannot do this yet: " : " is holding back an earlier request: ")
                + line.lastBlocker.reason();
    }

    /** Moves the tells of one entity to the front. It prefers the entity with the most, which frees the most room. */
    private boolean tryPromote(Held<I> line, Set<Integer> blockedSenders) {
        List<Entry<I>> promoted = line.countsBySender.entrySet().stream()
                .filter(count -> !blockedSenders.contains(count.getKey()))
                .sorted(Comparator.<Map.Entry<Integer, Integer>>comparingInt(count -> -count.getValue())
                        .thenComparing(Map.Entry::getKey))
                .map(count -> findLeadingTells(line, count.getKey()))
                .filter(tells -> !tells.isEmpty())
                .findFirst()
                .orElse(null);
        if (promoted != null) {
            line.entries.forEach(entry -> entry.isPromoted = false);
            promoted.forEach(entry -> entry.isPromoted = true);
            moveToFront(line, promoted);
        }
        return promoted != null;
    }

    private void moveToFront(Held<I> line, List<Entry<I>> entries) {
        List<Entry<I>> all = List.copyOf(line.entries);
        line.entries.clear();
        line.entries.addAll(entries);
        line.entries.addAll(all);
    }

    /** Returns the tells of an entity that come before any other request that it may have sent. */
    private List<Entry<I>> findLeadingTells(Held<I> line, int sender) {
        return line.entries.stream()
                .filter(entry -> entry.sender != SenderHash.NO_ENTITY)
                .filter(entry -> entry.sender == sender
                        || entry.sender == SenderHash.UNKNOWN_ENTITY
                        || sender == SenderHash.UNKNOWN_ENTITY)
                .takeWhile(entry -> entry.sender == sender && entry.request().isTell())
                .toList();
    }

    @SuppressWarnings("ReferenceEquality") // Two requests may be equal.
    private boolean isRunning(@Nullable RequestDelivery request) {
        return held != null && held.running != null && held.running.request() == request;
    }

    /** Returns whether a request has its turn in order to free the room for which a cycle is waiting. */
    public final boolean breaksCycle(RequestDelivery request) {
        return held != null
                && held.running != null
                && isRunning(request)
                && (held.running.isPromoted || held.cycle.isShedding());
    }

    /** Returns the wait for a receiver that blocks the first request, or null. Thread safe; the result may be stale. */
    public final @Nullable ReceiverWait receiverWait() {
        Held<I> line = held;
        return line == null ? null : line.cycle.currentWait();
    }

    /** Returns the {@link SenderHash} of the first held request. Thread safe; the result may be stale. */
    public final int firstSender() {
        Held<I> line = held;
        return line == null ? SenderHash.NO_ENTITY : line.firstSender;
    }

    /** Lets the first request be tried again, if it has waited for room that an earlier instance has lacked. */
    public final void onNewInstance() {
        if (held != null && held.blocker != null && held.blocker.obstacle().isLackOfRoom()) {
            held.blocker = null;
        }
    }

    /** Starts the grace period after which the blocked asks of a stopping shard fail. */
    public final void startGracePeriod(long graceNanos) {
        if (held != null && !held.isClosing) {
            held.isClosing = true;
            held.closesAtNanos = owner.nanoTime() + graceNanos;
        }
    }

    /** Returns whether that grace period is over. */
    public final boolean isOverdue() {
        return held != null && held.isClosing && owner.nanoTime() - held.closesAtNanos >= 0;
    }

    // All inputs

    /**
     * Offers each request to {@code tryTake}, oldest first, and removes those that it has taken. A reserved position is
     * offered as the attempt that has failed.
     */
    public final void removeIf(Predicate<RequestDelivery> tryTake) {
        Held<I> line = held;
        if (line != null) {
            for (Entry<I> entry : List.copyOf(line.entries)) {
                if (entry != line.running && tryTake.test(entry.request())) {
                    remove(line, entry);
                }
            }
            held = line.entries.isEmpty() && line.overtakenKeys.isEmpty() ? null : line;
        }
        removeArrivedIf(tryTake);
    }

    /** Like {@link #removeIf}, without the held requests. */
    public final void removeArrivedIf(Predicate<RequestDelivery> tryTake) {
        for (int left = arrived.size(); left > 0; left--) {
            I next = arrived.remove();
            RequestDelivery request = next.request();
            if (request != null && tryTake.test(request)) {
                count(next, -1);
            } else {
                arrived.add(next);
            }
        }
    }

    /** Removes and returns the inputs that have been neither handled nor failed, oldest first. */
    public final List<I> drain(boolean includesHeld) {
        List<I> all = new ArrayList<>();
        Held<I> line = includesHeld ? held : null;
        if (line != null) {
            line.entries.stream()
                    .filter(entry -> entry != line.running && !entry.isReserved)
                    .forEach(entry -> all.add(entry.input));
            held = null;
        }
        for (I next = poll(); next != null; next = poll()) {
            all.add(next);
        }
        return all;
    }

    public final Stream<I> arrivedInputs() {
        return arrived.stream();
    }

    /** Returns the held requests, with the failed attempt for each reserved position. */
    public final Stream<I> heldInputs() {
        Held<I> line = held;
        return line == null
                ? Stream.empty()
                : line.entries.stream().filter(entry -> entry != line.running).map(entry -> entry.input);
    }

    public final boolean isEmpty() {
        return held == null && arrived.isEmpty();
    }

    /** Returns the last reason for which a held request has waited, or null if none is held. */
    public final @Nullable RequestObstacle lastObstacle() {
        Held<I> line = held;
        return line == null ? null : line.lastBlocker.obstacle();
    }

    public final int arrivedRequests() {
        return arrivedRequests;
    }

    public final int arrivedTells() {
        return arrivedTells;
    }

    public final long arrivedBytes() {
        return arrivedBytes;
    }

    /** Returns the number of held requests, not counting the one that is being handled. */
    public final int heldRequests() {
        Held<I> line = held;
        return line == null ? 0 : line.entries.size() - (line.running == null ? 0 : 1);
    }

    public final int heldAsks() {
        Held<I> line = held;
        return line == null ? 0 : line.asks.size();
    }

    public final int heldTells() {
        Held<I> line = held;
        return line == null ? 0 : line.entries.size() - line.asks.size();
    }

    public final long heldAskBytes() {
        Held<I> line = held;
        return line == null ? 0 : line.askBytes;
    }

    public final long heldTellBytes() {
        Held<I> line = held;
        return line == null ? 0 : line.tellBytes;
    }

    private static @Nullable String keyOf(RequestDelivery request) {
        return request.key() instanceof IdempotencyKey key ? key.text() : null;
    }
}
