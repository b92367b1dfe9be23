package dev.muster.runtime.overload;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.slf4j.Logger;

/**
 * Logs at most one warning per minute while the memory budget refuses work. It polls the budget's counters, so that a
 * refusal itself stays cheap. Thread safe.
 */
public final class RefusalWarnings {
    private static final Logger LOG = OneLineLogger.of(RefusalWarnings.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    private final MemoryBudget budget;

    @GuardedBy("this")
    private final Map<MemoryUse, Long> reportedRefusals = new EnumMap<>(MemoryUse.class);

    @GuardedBy("this")
    private long nextWarningNanos;

    RefusalWarnings(MemoryBudget budget, long nowNanos) {
        this.budget = budget;
        this.nextWarningNanos = nowNanos;
    }

    /** Watches the budget of a node until the returned handle is closed. */
    public static AutoCloseable start(ClassicActorSystemProvider system) {
        RefusalWarnings warnings = new RefusalWarnings(MemoryBudget.of(system), System.nanoTime());
        Future<?> polling = NodeThreads.of(system)
                .repeat(POLL_INTERVAL, () -> warnings.poll(System.nanoTime()).ifPresent(LOG::warn));
        return () -> polling.cancel(false);
    }

    /** Returns a warning about the refusals since the previous one, unless that is too recent or there were none. */
    synchronized Optional<String> poll(long nowNanos) {
        if (nowNanos - nextWarningNanos < 0) {
            return Optional.empty();
        }
        List<String> findings = new ArrayList<>();
        for (MemoryUse use : MemoryUse.values()) {
            long total = budget.refusals(use);
            long added = total - reportedRefusals.getOrDefault(use, 0L);
            reportedRefusals.put(use, total);
            if (added > 0) {
                findings.add(added + " for [" + use.label() + "] (" + remedyFor(use) + ")");
            }
        }
        if (findings.isEmpty()) {
            return Optional.empty();
        }
        nextWarningNanos = nowNanos + WARNING_INTERVAL.toNanos();
        return Optional.of("Refused work for lack of room in the memory budget of " + budget.limitBytes() / 1024
                + " KiB: " + String.join(", ", findings)
                + ". If this load is normal, add nodes, or raise the heap and muster.memory-budget."
                + " This warning appears at most once a minute.");
    }

    private static String remedyFor(MemoryUse use) {
        return switch (use) {
            case QUEUED -> "find the busy entities with muster ctl hot";
            case BLOCKED -> "look for unanswered messages with muster ctl messages";
            case WAITING_TELLS -> "see what they wait for with muster ctl status";
            case ACTIVATIONS -> "check the store's latency, or call fewer inactive entities at once";
            case REPLAY -> "take snapshots more often, or store smaller events";
            case LIVE_UPDATES -> "use fewer subscriptions or smaller updates";
            case BODIES -> "send fewer or smaller HTTP requests at once";
            case UNSENT_REQUESTS -> "look for an overloaded or unreachable node with muster ctl status";
            case PENDING_ASKS -> "send fewer large requests at once";
            case UNSENT_REPLIES -> "look for slow clients, or return smaller replies";
            case PARTIAL_MESSAGES -> "send smaller requests and replies";
        };
    }
}
