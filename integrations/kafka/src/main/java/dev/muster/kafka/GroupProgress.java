package dev.muster.kafka;

import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Copies a source's stored positions to a consumer group, for Kafka's lag tools. No read depends on it. Thread safe. */
final class GroupProgress {
    static final Duration INTERVAL = Duration.ofSeconds(1);

    /** Unchanged offsets are copied again, because they expire, and a former owner may have overwritten them. */
    private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(1);

    private static final Logger LOG = OneLineLogger.of(GroupProgress.class);

    private final TopicAdmin admin;
    private final String group;
    private final Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    private final Set<TopicPartition> released = new HashSet<>();
    private CompletableFuture<?> commit = CompletableFuture.completedFuture(true);
    private boolean hasChanged;
    private boolean isFailing;
    private long committedNanos;

    GroupProgress(TopicAdmin admin, String group) {
        this.admin = admin;
        this.group = group;
    }

    synchronized void onStored(TopicPartition partition, Position position) {
        offsets.put(partition, position.toKafka());
        released.remove(partition);
        hasChanged = true;
    }

    /** Forgets a partition after the next attempt to copy its offset. */
    synchronized void release(TopicPartition partition) {
        if (hasChanged) {
            released.add(partition);
        } else {
            offsets.remove(partition);
        }
    }

    /** Starts a commit if one is due and none is in progress, and returns the last one. It never fails. */
    synchronized CompletableFuture<?> copy() {
        boolean isDue = hasChanged || System.nanoTime() - committedNanos > REFRESH_INTERVAL.toNanos();
        if (isDue && commit.isDone() && !offsets.isEmpty()) {
            hasChanged = false;
            committedNanos = System.nanoTime();
            commit = admin.commit(group, Map.copyOf(offsets)).handle((done, failure) -> onCommitted(failure));
            offsets.keySet().removeAll(released);
            released.clear();
        }
        return commit;
    }

    private synchronized boolean onCommitted(@Nullable Throwable failure) {
        if (failure != null && !isFailing) {
            LOG.warn(
                    "Failed to copy offsets to the Kafka group [{}], so Kafka's tools show too much lag; no record is"
                            + " affected. The group must be writable and have no members: [{}]",
                    group,
                    TopicAdmin.unwrap(failure).getMessage());
        }
        isFailing = failure != null;
        hasChanged |= isFailing;
        return !isFailing;
    }
}
