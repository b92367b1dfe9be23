package dev.muster.entities.foundation.subscription;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.threads.SubscriberThreads;
import dev.muster.entities.foundation.watch.LiveMemory;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.membership.threads.ShutdownProgress;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update.GapReason;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/** The subscriptions of one node, grouped into one {@link SharedFeed} for each source. Thread safe. */
public final class Subscriptions implements Extension {
    private static final PerSystemExtensionId<Subscriptions> ID = new PerSystemExtensionId<>(Subscriptions::start);
    private static final int MAX_SUBSCRIBERS = 1_000_000;
    private static final int MAX_FEEDS = 100_000;

    private final AskRegistry asks;
    private final MemoryBudget budget;
    private final Supplier<Executor> executor;
    private final long nodeId;
    private final Map<Source, SharedFeed<?>> feeds = new ConcurrentHashMap<>();
    private final AtomicInteger subscriberCount = new AtomicInteger();
    private final Map<GapReason, LongAdder> gaps = new EnumMap<>(GapReason.class);
    private final Map<Kind, LongAdder> subscribersByKind = new EnumMap<>(Kind.class);
    private final Map<Kind, LongAdder> sourcesByKind = new EnumMap<>(Kind.class);
    private final LongAdder failedPolls = new LongAdder();
    private volatile boolean isClosed;

    /** What a subscription delivers. */
    public enum Kind {
        WATCH,
        EVENTS,
        TOPIC
    }

    /**
     * Identifies what a feed polls for.
     *
     * @param valueType tells apart the subscribers of a topic that decode its messages as different classes
     * @param context that of a watch, and otherwise empty
     */
    record Source(Kind kind, EntityName entity, EncodedValue query, Class<?> valueType, RequestContext context) {}

    /**
     * The subscriptions to one source. It names no query and no value.
     *
     * @param lastFailure why the latest poll failed; empty if it succeeded
     */
    public record FeedInfo(Kind kind, String type, String id, int subscribers, String lastFailure) {}

    /**
     * Creates an empty registry.
     *
     * @param executor supplies the threads for subscribers, which are needed only once there is one
     * @param nodeId differs between nodes
     */
    public Subscriptions(AskRegistry asks, Supplier<Executor> executor, long nodeId) {
        this(asks, asks.budget(), executor, nodeId);
    }

    Subscriptions(AskRegistry asks, MemoryBudget budget, Supplier<Executor> executor, long nodeId) {
        this.budget = budget;
        this.asks = asks;
        this.executor = executor;
        this.nodeId = nodeId;
        for (Kind kind : Kind.values()) {
            subscribersByKind.put(kind, new LongAdder());
            sourcesByKind.put(kind, new LongAdder());
        }
        for (GapReason reason : GapReason.values()) {
            gaps.put(reason, new LongAdder());
        }
    }

    private static Subscriptions start(ExtendedActorSystem system) {
        Subscriptions subscriptions =
                new Subscriptions(AskRegistry.of(system), () -> SubscriberThreads.of(system), system.uid());
        CompletionStage<?> unused = ShutdownProgress.whenStopped(system).thenRun(subscriptions::close);
        return subscriptions;
    }

    public static Subscriptions of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /**
     * Adds a subscriber to the feed of a source, and creates that feed if it is the first.
     *
     * @param start null to start from now
     */
    <T> void subscribe(
            Source source,
            Supplier<SharedFeed<T>> newFeed,
            @Nullable FeedPosition start,
            Flow.Subscriber<? super T> subscriber) {
        FeedSubscription<T> subscription =
                new FeedSubscription<>(Objects.requireNonNull(subscriber, "the subscriber must not be null"), start);
        EntityException refusal = findRefusal(source);
        if (refusal == null) {
            while (!getOrCreateFeed(source, newFeed).add(subscription)) {
                Thread.onSpinWait(); // The feed has just lost its last subscriber, and has removed itself.
            }
            if (isClosed) {
                close();
            }
        } else {
            subscription.fail(refusal);
        }
        subscription.start();
    }

    private @Nullable EntityException findRefusal(Source source) {
        if (isClosed) {
            return nodeStopped();
        }
        SharedFeed<?> feed = feeds.get(source);
        if (subscriberCount.get() >= MAX_SUBSCRIBERS || (feeds.size() >= MAX_FEEDS && feed == null)) {
            return new Overloaded("This node has reached its limit of " + MAX_SUBSCRIBERS + " subscribers, or of "
                    + MAX_FEEDS + " different sources");
        }
        boolean hasRoom = feed == null
                ? LiveMemory.hasRoom(budget, SharedFeed.estimateBytes(source, 1), 0)
                : feed.hasRoomForSubscriber();
        return hasRoom ? null : refuseWithoutRoom(source.entity());
    }

    /** Counts a subscription for which the budget has no room, and returns its failure. */
    Overloaded refuseWithoutRoom(EntityName entity) {
        budget.recordRefusal(MemoryUse.LIVE_UPDATES);
        return new Overloaded("This node has no room for another subscription to " + entity
                + " in its memory budget; cancel other subscriptions, or raise muster.memory-budget");
    }

    @SuppressWarnings("unchecked") // The source determines the type of its feed's elements.
    private <T> SharedFeed<T> getOrCreateFeed(Source source, Supplier<SharedFeed<T>> newFeed) {
        return (SharedFeed<T>) feeds.computeIfAbsent(source, key -> newFeed.get());
    }

    /** Fails all subscriptions, now and in the future, because the node is stopping. */
    public void close() {
        isClosed = true;
        List.copyOf(feeds.values()).forEach(feed -> feed.fail(nodeStopped()));
    }

    static NotOwner nodeStopped() {
        return new NotOwner("This node has stopped; subscribe on another one");
    }

    /** Returns the same id for successive feeds of a source, so that a new one replaces the parked poll of the last. */
    long feedIdOf(Source source) {
        return (nodeId * 31 + source.valueType().getName().hashCode()) | Long.MIN_VALUE;
    }

    void onFeedClosed(Source source, SharedFeed<?> feed) {
        feeds.remove(source, feed);
    }

    /** Counts a subscriber that was added to or removed from a feed, which now has {@code remaining} of them. */
    void onSubscribersChanged(Kind kind, int difference, int remaining) {
        subscriberCount.addAndGet(difference);
        Objects.requireNonNull(subscribersByKind.get(kind)).add(difference);
        if (remaining == 0 || remaining == difference) {
            Objects.requireNonNull(sourcesByKind.get(kind)).add(difference);
        }
    }

    void onGap(GapReason reason) {
        Objects.requireNonNull(gaps.get(reason)).increment();
    }

    void onPollFailed() {
        failedPolls.increment();
    }

    MemoryBudget budget() {
        return budget;
    }

    AskRegistry asks() {
        return asks;
    }

    Executor executor() {
        return executor.get();
    }

    /** Describes every source that has subscribers on this node, in no particular order. */
    public List<FeedInfo> feeds() {
        return feeds.values().stream().map(SharedFeed::describe).toList();
    }

    /** Returns the number of subscribers of a kind, in constant time. */
    public long subscriberCount(Kind kind) {
        return Objects.requireNonNull(subscribersByKind.get(kind)).sum();
    }

    /** Returns the number of sources of a kind that have subscribers, in constant time. */
    public long sourceCount(Kind kind) {
        return Objects.requireNonNull(sourcesByKind.get(kind)).sum();
    }

    /** Returns how many gaps with a reason the node has signaled to subscribers. */
    public long gapCount(GapReason reason) {
        return Objects.requireNonNull(gaps.get(reason)).sum();
    }

    /** Returns how many polls have failed and were repeated. */
    public long failedPollCount() {
        return failedPolls.sum();
    }
}
