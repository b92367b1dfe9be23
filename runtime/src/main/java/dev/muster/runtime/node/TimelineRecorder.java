package dev.muster.runtime.node;

import dev.muster.membership.Membership;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionReview;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.runtime.shutdown.ResourceStack;
import dev.muster.runtime.timeline.Timeline;
import dev.muster.sharding.Sharding;
import java.time.Clock;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Records membership events, downing decisions and shard movements in the node's timeline, and counts them for the
 * metrics. Thread safe.
 */
public final class TimelineRecorder {
    private static final Duration SHARD_WATCH_INTERVAL = Duration.ofSeconds(1);

    private final Sharding sharding;
    private final Timeline timeline;
    private final Map<Decision.Ground, Long> decisionCountsByGround = new ConcurrentHashMap<>();
    private volatile SortedMap<String, Integer> localShards = Collections.emptySortedMap();

    public TimelineRecorder(Sharding sharding, ApplicationCode applicationCode) {
        this.timeline = new Timeline(Clock.systemUTC(), applicationCode);
        this.sharding = sharding;
    }

    /** Starts recording, until {@code resources} is closed. */
    public void start(ActorSystem<?> system, Membership membership, ResourceStack resources) {
        resources.add(membership.subscribeInline(event -> timeline.record("member", describe(event))));
        resources.add(membership.onDecision(decision -> {
            decisionCountsByGround.merge(decision.ground(), 1L, Long::sum);
            timeline.record("downing", DecisionReview.of(decision).summary());
        }));
        Cancellable watch = system.scheduler()
                .scheduleAtFixedRate(
                        SHARD_WATCH_INTERVAL,
                        SHARD_WATCH_INTERVAL,
                        this::recordShardChanges,
                        system.executionContext());
        resources.add(watch::cancel);
    }

    public Timeline timeline() {
        return timeline;
    }

    /** Returns the number of this node's downing decisions, by their ground in lower case. */
    public Map<String, Long> decisionCounts() {
        Map<String, Long> counts = new TreeMap<>();
        for (Decision.Ground ground : Decision.Ground.values()) {
            counts.put(ground.name().toLowerCase(Locale.ROOT), decisionCountsByGround.getOrDefault(ground, 0L));
        }
        return counts;
    }

    /** Returns the number of shards on this node by entity type. The values are at most a second old. */
    public SortedMap<String, Integer> localShards() {
        return localShards;
    }

    private synchronized void recordShardChanges() {
        SortedMap<String, Integer> current = sharding.localShards();
        current.forEach((type, count) -> {
            int before = localShards.getOrDefault(type, 0);
            if (before != count && !type.startsWith("muster-")) {
                timeline.record("shard", "this node hosts " + count + " shards of " + type + ", before " + before);
            }
        });
        localShards = Collections.unmodifiableSortedMap(current);
    }

    private static String describe(MembershipEvent event) {
        String kind = event.getClass()
                .getSimpleName()
                .replaceAll("(?<=[a-z])(?=[A-Z])", " ")
                .toLowerCase(Locale.ROOT);
        return event.node().address() + " " + kind;
    }
}
