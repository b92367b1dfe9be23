package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.watch.Watchers;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Follows the polls of one node's subscriptions, to find the sources with which it has not caught up. A node has caught
 * up exactly when its poll is parked at the owner, because the owner answers any poll for which it has something. Not
 * thread safe.
 */
final class OpenPolls {
    /** Longer than the backoff before a failed poll is repeated. */
    private static final long RETRY_NANOS = Duration.ofSeconds(2).toNanos();

    private final VirtualScheduler scheduler;
    private final Map<ReplyTo, Poll> polls = new LinkedHashMap<>();
    private final Map<EntityName, Failure> recentFailures = new LinkedHashMap<>();

    private static final class Poll {
        final EntityName source;
        final boolean mayBeParked;

        /** The node that has received the poll and not yet answered it. */
        @Nullable
        SimulatedNode owner;

        Poll(EntityName source, boolean mayBeParked) {
            this.source = source;
            this.mayBeParked = mayBeParked;
        }

        boolean isParked() {
            return mayBeParked
                    && owner != null
                    && owner.isHealthy()
                    && owner.findActivation(source.type(), source.id())
                            .filter(activation -> activation.findFeature(Watchers.class) != null)
                            .isPresent();
        }
    }

    private record Failure(long timeNanos, String message) {}

    OpenPolls(VirtualScheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Is called for each attempt to send a poll. */
    @SuppressWarnings("FutureReturnValueIgnored") // The callback only cleans up.
    void onSent(PendingAsk<?> ask, EntityName source, WatchKey key) {
        if (polls.putIfAbsent(ask, new Poll(source, !key.isImmediate())) == null) {
            ask.whenComplete((reply, failure) -> {
                polls.remove(ask);
                if (failure != null) {
                    recentFailures.put(source, new Failure(scheduler.nanoTime(), String.valueOf(failure.getMessage())));
                }
            });
        }
    }

    /** Records which node holds a poll; null once it has answered. Any other request is ignored. */
    void setOwner(ReplyTo ask, @Nullable SimulatedNode owner) {
        Poll poll = polls.get(ask);
        if (poll != null) {
            poll.owner = owner;
        }
    }

    /** Returns the sources for which a poll is under way, has been lost, or may be about to be repeated. */
    Set<EntityName> findLaggingSources() {
        recentFailures.values().removeIf(failure -> scheduler.nanoTime() - failure.timeNanos() > RETRY_NANOS);
        Set<EntityName> lagging = new LinkedHashSet<>(recentFailures.keySet());
        for (Poll poll : polls.values()) {
            if (!poll.isParked()) {
                lagging.add(poll.source);
            }
        }
        return lagging;
    }

    @Nullable
    String findRecentFailure(EntityName source) {
        Failure failure = recentFailures.get(source);
        return failure == null ? null : failure.message();
    }
}
