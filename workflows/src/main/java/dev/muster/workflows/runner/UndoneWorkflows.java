package dev.muster.workflows.runner;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.membership.log.LogQuota;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.sharding.Workflow;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/** Counts the workflows that a failure has undone on one node, and logs those that have no caller. Thread safe. */
public final class UndoneWorkflows implements Extension {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);
    private static final PerSystemExtensionId<UndoneWorkflows> ID =
            new PerSystemExtensionId<>(system -> new UndoneWorkflows());

    private final Map<String, Long> countsByType = new ConcurrentHashMap<>();
    private final Map<String, LogQuota> quotasByType = new ConcurrentHashMap<>();

    public static UndoneWorkflows of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    public long countOf(String type) {
        return countsByType.getOrDefault(type, 0L);
    }

    void report(EntityName workflow, String reason, boolean isAwaited, long nowMillis) {
        countsByType.merge(workflow.type(), 1L, Long::sum);
        if (!isAwaited
                && quotasByType
                        .computeIfAbsent(workflow.type(), type -> new LogQuota())
                        .tryAcquire(nowMillis)) {
            LOG.warn("Workflow {} has failed and been undone: [{}]", workflow, reason);
        }
    }
}
