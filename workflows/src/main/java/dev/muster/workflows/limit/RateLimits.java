package dev.muster.workflows.limit;

import dev.muster.entities.behavior.CallLimits;
import dev.muster.entities.behavior.CallPermit;
import dev.muster.entities.behavior.EntityEnvironment;
import dev.muster.entities.behavior.PipeCalls;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One node's access to the {@link RateLimiter}s of the cluster. No method throws if a limiter cannot be reached: the
 * call waits instead. Thread safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The callbacks handle both outcomes.
public final class RateLimits implements CallLimits {
    /** The longest time after which a waiting call asks again, and the longest pause. */
    public static final Duration MAX_SLEEP = Duration.ofNanos(PermitQueue.MAX_SLEEP_NANOS);

    /** The time after which a call asks again if it has just missed its turn. */
    public static final Duration SHORT_SLEEP = Duration.ofSeconds(1);

    /** The time after which a call asks again if it has stored no answer, as after a crash. */
    public static final Duration MAX_ANSWER_TIME = Duration.ofSeconds(10);

    private static final Logger LOG = OneLineLogger.of(RateLimit.class);
    private static final Duration ASK_TIMEOUT = Duration.ofNanos(PermitQueue.MAX_HOLD_NANOS + Rate.VALIDITY_NANOS);
    private static final long MAX_UNREACHABLE_SLEEP_MILLIS = 60_000;

    private final Platform platform;
    private final BiConsumer<Duration, Runnable> timer;
    private final Function<String, EntityRef<RateLimiter>> limiters;
    private final Map<String, Recipients> callerTypes;
    private final RateLimitStats stats;

    /** The end of the longest pause that each limit has yet to confirm. */
    private final Map<String, Long> unconfirmedPauses = new ConcurrentHashMap<>();

    private final Set<Collector> collectors = ConcurrentHashMap.newKeySet();

    /** Fetches the wake-ups of one type of caller from one limit; see {@link WakeupRelay}. */
    private record Collector(String limitName, String type) {}

    /** Sends to the workflows or entities of one type. */
    public interface Recipients {
        /** Makes a waiting call ask again. */
        void wake(Waiter waiter);

        default void sendOrigin(String childId, WorkflowOrigin origin) {}
    }

    /** The environment of entities that use rate limits. */
    public interface Host extends EntityEnvironment {
        @Override
        default @Nullable RateLimits rateLimits() {
            return null;
        }
    }

    /**
     * The answer to a request for a permit.
     *
     * @param permit null if the call has to wait
     * @param sleep when a call without a permit asks again, unless it is woken earlier
     */
    public record Decision(@Nullable Permit permit, Duration sleep) {}

    /**
     * Creates the access of one node.
     *
     * @param callerTypes those that this node can send to, by name; empty if none of them declares a limit
     */
    public RateLimits(
            Platform platform,
            BiConsumer<Duration, Runnable> timer,
            Function<String, EntityRef<RateLimiter>> limiters,
            Map<String, Recipients> callerTypes,
            RateLimitStats stats) {
        this.platform = platform;
        this.timer = timer;
        this.limiters = limiters;
        this.callerTypes = callerTypes;
        this.stats = stats;
    }

    @Override
    public void acquire(RateLimit limit, WaitingCall call, BiConsumer<@Nullable CallPermit, Duration> callback) {
        acquire(limit, Waiter.of(call), null, decision -> callback.accept(decision.permit(), decision.sleep()));
    }

    /** Asks for a permit. The callback runs once, within a few seconds, on any thread. */
    public void acquire(RateLimit limit, Waiter waiter, @Nullable WorkflowOrigin origin, Consumer<Decision> callback) {
        // The request arrives after this time, so the time for which it is held gives a lower bound for the grant.
        long sentNanos = nanoTime();
        String permitId = waiter.key() + "@" + sentNanos;
        RateLimiter.Acquire acquire = new RateLimiter.Acquire(waiter, Rate.of(limit), permitId, origin);
        ask(limit.name(), acquire).whenComplete((answer, failure) -> {
            boolean wasFailing = countersOf(limit.name()).isFailing.getAndSet(failure != null);
            if (failure != null) {
                callback.accept(onUnreachable(limit, waiter, failure, wasFailing));
            } else if (answer.isGranted()) {
                callback.accept(
                        new Decision(new Permit(this, limit, permitId, sentNanos + answer.nanos()), SHORT_SLEEP));
            } else {
                Collector collector = new Collector(limit.name(), waiter.type());
                if (answer.needsCollector() && collectors.add(collector)) {
                    collect(collector);
                }
                callback.accept(new Decision(null, Duration.ofNanos(answer.nanos())));
            }
        });
    }

    /** After a failure, the next call that asks the limit starts the collector again. */
    private void collect(Collector collector) {
        ask(collector.limitName(), new RateLimiter.Collect(collector.type())).whenComplete((batch, failure) -> {
            if (failure != null || batch.isLast()) {
                collectors.remove(collector);
            } else {
                collect(collector);
            }
            if (failure == null) {
                batch.waiters().forEach(this::wake);
            }
        });
    }

    private Decision onUnreachable(RateLimit limit, Waiter waiter, Throwable failure, boolean wasFailing) {
        countersOf(limit.name()).failedRequests.increment();
        if (!wasFailing) {
            LOG.warn(
                    "Failed to get a permit from the rate limit [{}]; its calls wait and ask again: [{}]",
                    limit.name(),
                    PipeCalls.unwrapCause(failure).toString());
        }
        long waitedMillis = platform.currentTimeMillis() - waiter.sinceMillis();
        return new Decision(
                null, SHORT_SLEEP.plusMillis(Math.min(Math.max(0, waitedMillis / 4), MAX_UNREACHABLE_SLEEP_MILLIS)));
    }

    /** Removes a call that no longer waits from its queue. If the message is lost, one turn passes unused. */
    public void leave(String limitName, String key) {
        tell(limitName, new RateLimiter.Leave(key));
    }

    /** Sends a pause again and again until the limit has stored it, it is over, or a longer one has replaced it. */
    void pause(String limitName, Duration duration) {
        countersOf(limitName).pauses.increment();
        long endNanos = nanoTime() + duration.toNanos();
        unconfirmedPauses.merge(limitName, endNanos, (earlier, added) -> added - earlier > 0 ? added : earlier);
        sendPause(limitName, endNanos);
    }

    private void sendPause(String limitName, long endNanos) {
        long remainingNanos = endNanos - nanoTime();
        if (remainingNanos <= 0 || !Long.valueOf(endNanos).equals(unconfirmedPauses.get(limitName))) {
            unconfirmedPauses.remove(limitName, endNanos);
            return;
        }
        ask(limitName, new RateLimiter.Pause(remainingNanos / 1_000_000 + 1)).whenComplete((done, failure) -> {
            if (failure == null) {
                unconfirmedPauses.remove(limitName, endNanos);
            } else {
                runAfter(SHORT_SLEEP, () -> sendPause(limitName, endNanos));
            }
        });
    }

    private <R> CompletionStage<R> ask(String limitName, Request<RateLimiter, R> request) {
        try {
            return limiters.apply(limitName).ask(request, ASK_TIMEOUT);
        } catch (RuntimeException unsent) {
            return CompletableFuture.failedFuture(unsent);
        }
    }

    void tell(String limitName, Request<RateLimiter, Void> request) {
        tryTo("send a message to a rate limit", () -> limiters.apply(limitName).tell(request));
    }

    boolean canWake(String callerType) {
        return callerTypes.containsKey(callerType);
    }

    void wake(Waiter waiter) {
        Recipients type = Objects.requireNonNull(callerTypes.get(waiter.type()));
        tryTo("wake a call that waits for a rate limit", () -> type.wake(waiter));
    }

    /** Returns whether a type of this node declares a limit. */
    public boolean isInUse() {
        return !callerTypes.isEmpty();
    }

    /** Tells a child its origin. If the message is lost, the child's calls are ordered by its own start. */
    public void sendOrigin(String childType, String childId, WorkflowOrigin origin) {
        Recipients type = callerTypes.get(childType);
        if (type != null) {
            tryTo("send a child its origin", () -> type.sendOrigin(childId, origin));
        }
    }

    void runAfter(Duration delay, Runnable task) {
        tryTo("start a timer of a rate limit", () -> timer.accept(delay, task));
    }

    /** Runs an action that an overloaded or stopping node may refuse, and for which a timeout stands in. */
    private static void tryTo(String description, Runnable action) {
        try {
            action.run();
        } catch (RuntimeException refused) {
            LOG.debug("Failed to {}: [{}]", description, refused.toString());
        }
    }

    long nanoTime() {
        return platform.nanoTime();
    }

    RateLimitStats.Counters countersOf(String limitName) {
        return stats.countersOf(limitName);
    }
}
