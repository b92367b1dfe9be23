package dev.muster.sharding.behavior;

import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.delivery.EntityName;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The workflows of a node that are stuck. Each says so whenever it has tried in vain, so whoever has not done so for longer than that takes has moved,
 * and is listed elsewhere. Thread safe.
 */
public final class StuckWorkflows {
    /** So many are listed. */
    public static final int MOST = 1000;

    private final SortedMap<EntityName, Entry> entries = new TreeMap<>();

    private record Entry(WorkflowStatus status, Instant until) {}

    /** One is stuck, and will say so again within a time. */
    public synchronized void add(EntityName workflow, WorkflowStatus status, Instant now, Duration within) {
        forget(now);
        if (entries.size() < MOST || entries.containsKey(workflow)) {
            entries.put(workflow, new Entry(status, now.plus(within)));
        }
    }

    /** One is not stuck any more. */
    public synchronized void remove(EntityName workflow) {
        entries.remove(workflow);
    }

    /** What is wrong with one; null if it has not said so lately. */
    public synchronized @Nullable WorkflowStatus of(EntityName workflow, Instant now) {
        forget(now);
        Entry entry = entries.get(workflow);
        return entry == null ? null : entry.status();
    }

    /** Those of a type, by their ids. */
    public synchronized SortedMap<String, WorkflowStatus> ofType(String type, Instant now) {
        forget(now);
        SortedMap<String, WorkflowStatus> found = new TreeMap<>();
        entries.forEach((workflow, entry) -> {
            if (workflow.type().equals(type)) {
                found.put(workflow.id(), entry.status());
            }
        });
        return Collections.unmodifiableSortedMap(found);
    }

    private void forget(Instant now) {
        entries.values().removeIf(entry -> entry.until().isBefore(now));
    }
}
