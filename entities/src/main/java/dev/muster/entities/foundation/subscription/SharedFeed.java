package dev.muster.entities.foundation.subscription;

import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.watch.LiveMemory;
import dev.muster.entities.foundation.watch.PollResult;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.retry.Backoff;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Polls one entity on behalf of all of a node's subscribers to the same source. One poll is open at a time, and it
 * carries the position, so after any failure the feed simply polls again, whoever owns the entity by then.
 *
 * <p>A new subscriber must not start from what the feed happens to know, which may be older than something that the
 * subscriber has already seen elsewhere. So the feed replaces its parked poll with one that is answered immediately.
 * Subscribers that arrive in the meantime share the next one.
 *
 * <p>Thread safe. The feed's lock guards its state and its subscribers' cursors; no user code runs under it.
 *
 * @param <T> the type of the elements that subscribers get
 */
abstract class SharedFeed<T> {
    private static final Logger LOG = OneLineLogger.of(SharedFeed.class);

    /** Longer than the owner parks a poll. After this time the poll or its reply is considered lost. */
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(10);

    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(25), Duration.ofMillis(800));
    private static final int FAILURES_BEFORE_WARNING = 10;

    /** The feed, its collections and its open poll. */
    private static final int FEED_OVERHEAD_BYTES = 1024;

    private static final int SUBSCRIBER_BYTES = 192;

    private final PollTarget target;
    private final Subscriptions.Source source;
    private final Subscriptions registry;
    private final Executor executor;
    private final LiveMemory subscriberMemory;
    private final LiveMemory bufferMemory;
    private final Set<FeedSubscription<T>> subscribers = new LinkedHashSet<>();

    /** The subscribers that become ready with the reply to the current poll. */
    @GuardedBy("this")
    private Set<FeedSubscription<T>> awaitingCurrentPoll = new LinkedHashSet<>();

    @GuardedBy("this")
    private Set<FeedSubscription<T>> awaitingNextPoll = new LinkedHashSet<>();

    /** The poll whose reply counts, compared by identity; null during a backoff. */
    @GuardedBy("this")
    private @Nullable WatchKey currentPoll;

    @GuardedBy("this")
    private boolean hasPolled;

    private boolean isClosed;

    @GuardedBy("this")
    private int failures;

    /**
     * The polls that were refused since one was last allowed to wait. An owner without room still answers immediate
     * polls, so their success must not end the backoff.
     */
    @GuardedBy("this")
    private int refusals;

    @GuardedBy("this")
    private String lastFailure = "";

    SharedFeed(PollTarget target, Subscriptions.Source source) {
        this.target = target;
        this.source = source;
        this.registry = target.subscriptions();
        this.executor = registry.executor();
        this.subscriberMemory = new LiveMemory(registry.budget());
        this.bufferMemory = new LiveMemory(registry.budget());
    }

    /** Estimates the size of a feed without the updates that it keeps. */
    static long estimateBytes(Subscriptions.Source source, int subscriberCount) {
        return FEED_OVERHEAD_BYTES
                + source.query().cbor().size()
                + ContextText.estimateBytes(source.context())
                + (long) subscriberCount * SUBSCRIBER_BYTES;
    }

    final synchronized boolean hasRoomForSubscriber() {
        return subscriberMemory.hasRoom(SUBSCRIBER_BYTES);
    }

    /** Returns the account for the updates that the feed keeps. Called under the lock, while the feed is open. */
    final LiveMemory bufferMemory() {
        return bufferMemory;
    }

    /** Called under the lock. */
    final boolean isClosed() {
        return isClosed;
    }

    /** Returns the poll for whatever follows the feed's position. Called under the lock. */
    abstract WatchKey nextPoll(long feedId, boolean isImmediate);

    /** Returns whether a new subscriber may use a poll that was sent just before it arrived. */
    abstract boolean canJoinPollInFlight(Cursor cursor);

    /**
     * Decodes a result, which runs user code, and returns the action that applies it under the lock.
     *
     * @throws UnserializableMessage if this release cannot decode the result
     */
    abstract Runnable prepare(WatchKey poll, PollResult result);

    /** Positions a subscriber after the result of its first poll has been applied. Called under the lock. */
    abstract void onReady(Cursor cursor, PollResult result);

    /**
     * Returns a ready subscriber's next element and advances its cursor, or null if there is none. Called under the
     * lock.
     */
    abstract @Nullable T next(FeedSubscription<T> subscription);

    /** Adds a subscriber. Returns false if the feed has closed. */
    final synchronized boolean add(FeedSubscription<T> subscription) {
        if (isClosed) {
            return false;
        }
        subscription.attach(this);
        subscribers.add(subscription);
        subscriberMemory.resize(estimateBytes(source, subscribers.size()));
        registry.onSubscribersChanged(source.kind(), 1, subscribers.size());
        boolean isImmediateInFlight = currentPoll != null && currentPoll.isImmediate();
        if (isImmediateInFlight && canJoinPollInFlight(subscription.cursor())) {
            awaitingCurrentPoll.add(subscription);
            return true;
        }
        awaitingNextPoll.add(subscription);
        if (!hasPolled || (currentPoll != null && !isImmediateInFlight)) {
            poll();
        }
        return true;
    }

    final synchronized void remove(FeedSubscription<T> subscription) {
        if (!subscribers.remove(subscription)) {
            return;
        }
        awaitingCurrentPoll.remove(subscription);
        awaitingNextPoll.remove(subscription);
        registry.onSubscribersChanged(source.kind(), -1, subscribers.size());
        onRemoved(subscription);
        if (subscribers.isEmpty()) {
            close();
        } else if (!isClosed) {
            subscriberMemory.resize(estimateBytes(source, subscribers.size()));
        }
    }

    /** Is called under the lock when a subscriber has left. */
    void onRemoved(FeedSubscription<T> subscription) {}

    /** Ends the feed and all its subscriptions. */
    final synchronized void fail(Throwable cause) {
        close();
        List.copyOf(subscribers).forEach(subscription -> subscription.fail(cause));
    }

    @GuardedBy("this")
    private void close() {
        isClosed = true;
        currentPoll = null;
        subscriberMemory.resize(0);
        bufferMemory.resize(0);
        registry.onFeedClosed(source, this);
    }

    final synchronized @Nullable T take(FeedSubscription<T> subscription) {
        return subscription.cursor().isReady && !isClosed ? next(subscription) : null;
    }

    private synchronized void poll() {
        if (isClosed) {
            return;
        }
        if (!awaitingNextPoll.isEmpty()) {
            awaitingCurrentPoll.addAll(awaitingNextPoll);
            awaitingNextPoll = new LinkedHashSet<>();
        }
        // After a failure, an immediate reply shows sooner whether the feed has recovered.
        WatchKey key = nextPoll(registry.feedIdOf(source), !awaitingCurrentPoll.isEmpty() || failures > 0);
        currentPoll = key;
        hasPolled = true;
        send(key, result -> onResult(key, result), failure -> onFailure(key, failure));
    }

    /** Sends a poll, and handles its outcome on a subscriber thread, because the reply may arrive on the entity's. */
    final void send(WatchKey key, Consumer<PollResult> onResult, Consumer<Throwable> onFailure) {
        CompletableFuture<?> unused = sendToOwner(key)
                .whenComplete((frame, failure) -> execute(() -> {
                    try {
                        if (failure == null) {
                            onResult.accept(PollResult.decode(frame));
                        } else {
                            onFailure.accept(failure);
                        }
                    } catch (Throwable thrown) { // Decoding runs constructors and upcasts, which are user code.
                        onFailure.accept(
                                thrown instanceof UnserializableMessage
                                        ? thrown
                                        : new UnserializableMessage(
                                                "failed to decode an update of " + source.entity() + ": " + thrown,
                                                thrown));
                    }
                }));
    }

    private CompletableFuture<Cbor> sendToOwner(WatchKey key) {
        try {
            return target.poll(source.query(), source.context(), key, POLL_TIMEOUT);
        } catch (Overloaded refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    private void onResult(WatchKey key, PollResult result) {
        if (!isCurrent(key)) {
            return;
        }
        Runnable apply = prepare(key, result);
        List<FeedSubscription<T>> toSignal;
        synchronized (this) {
            if (!isCurrent(key)) {
                return;
            }
            apply.run();
            failures = 0;
            refusals = key.isImmediate() ? refusals : 0;
            lastFailure = "";
            boolean hasNews = result.gap() != null || result.upTo() != key.position() || result.epoch() != key.epoch();
            toSignal = List.copyOf(hasNews ? subscribers : awaitingCurrentPoll);
            for (FeedSubscription<T> subscription : awaitingCurrentPoll) {
                subscription.cursor().isReady = true;
                onReady(subscription.cursor(), result);
            }
            awaitingCurrentPoll = new LinkedHashSet<>();
            poll();
        }
        toSignal.forEach(FeedSubscription::signal);
    }

    @SuppressWarnings("ReferenceEquality") // Two polls from the same position are equal, but only the later one counts.
    private synchronized boolean isCurrent(WatchKey key) {
        return currentPoll == key;
    }

    private synchronized void onFailure(WatchKey key, Throwable failure) {
        if (!isCurrent(key)) {
            return;
        }
        if (isPermanent(failure)) {
            fail(failure);
            return;
        }
        currentPoll = null;
        lastFailure = String.valueOf(failure.getMessage());
        if (++failures == FAILURES_BEFORE_WARNING) {
            LOG.warn(
                    "Failed to poll {} for its {} subscribers on this node; retrying: [{}]",
                    source.entity(),
                    subscribers.size(),
                    lastFailure);
        }
        refusals += failure instanceof Overloaded ? 1 : 0;
        retryLater(Math.max(failures, refusals), this::poll);
    }

    /**
     * Returns whether a failure ends the subscriptions. An unreadable value is retried during a rollout, because the
     * owner and this node will soon run the same release.
     */
    final boolean isPermanent(Throwable failure) {
        return failure instanceof EntityException typed
                && !SubscriptionFailures.isTemporary(typed)
                && !(typed.reason() == FailureReason.UNSERIALIZABLE
                        && target.rollout().isInProgress());
    }

    final void retryLater(int failureCount, Runnable attempt) {
        registry.onPollFailed();
        long delayNanos = BACKOFF.jitteredNanos(
                failureCount, registry.asks().platform().random().nextDouble());
        registry.asks().schedule(delayNanos, attempt, () -> fail(Subscriptions.nodeStopped()));
    }

    final void execute(Runnable task) {
        executor.execute(task);
    }

    /** Returns the subscribers. Called under the lock. */
    final Set<FeedSubscription<T>> subscribers() {
        return subscribers;
    }

    final EntityName entity() {
        return source.entity();
    }

    final Subscriptions registry() {
        return registry;
    }

    final synchronized Subscriptions.FeedInfo describe() {
        return new Subscriptions.FeedInfo(
                source.kind(), source.entity().type(), source.entity().id(), subscribers.size(), lastFailure);
    }
}
