package dev.muster.sharding.cluster.routing;

import dev.muster.membership.NodeId;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.retry.Repeats;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * The slow timers of a node's unanswered locate and drain requests. Drain requests have one for each member. Locate
 * requests share one, because their recipients are unknown. Thread safe, but only one thread may tick.
 */
final class ControlRepeats {
    /** Asks wait for a locate request, so it is repeated well within their timeout. */
    private static final Backoff LOCATE_BACKOFF = Backoff.between(Duration.ofSeconds(1), Duration.ofSeconds(2));

    private final Set<ShardRouter> locating = new ConcurrentSkipListSet<>(ShardRouter.BY_NAME);
    private final Set<ShardRouter> draining = new ConcurrentSkipListSet<>(ShardRouter.BY_NAME);
    private final Repeats<Locate> locateTimer = new Repeats<>(LOCATE_BACKOFF);
    private final Map<NodeId, Repeats<ShardRouter>> drainTimers = new TreeMap<>();

    private record Locate(ShardRouter router, long attempt) {}

    void onLocateSent(ShardRouter router) {
        locating.add(router);
    }

    void onDrainSent(ShardRouter router) {
        draining.add(router);
    }

    /** A router is removed before it is read, so that a request that it sends meanwhile adds it again. */
    void tick(long nowNanos) {
        repeatLocates(nowNanos);
        repeatDrains(nowNanos);
    }

    private void repeatLocates(long nowNanos) {
        Set<Locate> unanswered = new HashSet<>();
        for (ShardRouter router : List.copyOf(locating)) {
            locating.remove(router);
            long attempt = router.unansweredAttempt();
            if (attempt != 0) {
                locating.add(router);
                unanswered.add(new Locate(router, attempt));
            }
        }
        if (locateTimer.isDue(unanswered, nowNanos)) {
            locating.forEach(ShardRouter::repeatLocate);
        }
    }

    private void repeatDrains(long nowNanos) {
        Map<NodeId, Set<ShardRouter>> unanswered = new TreeMap<>();
        for (ShardRouter router : List.copyOf(draining)) {
            draining.remove(router);
            for (NodeId sender : router.unflushedSenders()) {
                draining.add(router);
                unanswered
                        .computeIfAbsent(sender, first -> new LinkedHashSet<>())
                        .add(router);
            }
        }
        drainTimers.keySet().retainAll(unanswered.keySet());
        unanswered.forEach((sender, routers) -> {
            if (drainTimers.computeIfAbsent(sender, first -> new Repeats<>()).isDue(routers, nowNanos)) {
                routers.forEach(router -> router.repeatDrainRequest(sender));
            }
        });
    }
}
