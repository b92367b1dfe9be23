package dev.muster.workflows.runner;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.sharding.WorkflowStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The stuck workflows of one node. A workflow renews its entry when it is activated and after each failed attempt, and
 * loses it when its shard stops on this node. Thread safe.
 */
public final class StuckWorkflows {
    /** The maximum number of workflows in the list. Further ones are not listed. */
    public static final int MAX_ENTRIES = 1000;

    @GuardedBy("this")
    private final SortedMap<EntityName, Entry> entries = new TreeMap<>();

    @GuardedBy("this")
    private boolean hasOverflowed;

    private final StepResults stepResults = new StepResults();

    private record Entry(WorkflowStatus status, Instant expiresAt) {}

    /** Lists a workflow until it is removed, or until {@code timeToLive} has passed without a renewal. */
    public synchronized void add(EntityName workflow, WorkflowStatus status, Instant now, Duration timeToLive) {
        removeExpired(now);
        if (entries.size() < MAX_ENTRIES || entries.containsKey(workflow)) {
            entries.put(workflow, new Entry(status, now.plus(timeToLive)));
        } else {
            hasOverflowed = true;
        }
    }

    /** Returns true once if workflows were left out and half of the list is free again, so that they can be added. */
    public synchronized boolean takeOverflow() {
        if (!hasOverflowed || entries.size() > MAX_ENTRIES / 2) {
            return false;
        }
        hasOverflowed = false;
        return true;
    }

    /** Lists a workflow that has not listed itself, and returns whether it was absent. */
    public synchronized boolean addIfAbsent(
            EntityName workflow, WorkflowStatus status, Instant now, Duration timeToLive) {
        boolean isAbsent = !entries.containsKey(workflow);
        if (isAbsent) {
            add(workflow, status, now, timeToLive);
        }
        return isAbsent;
    }

    /** Reverts {@link #addIfAbsent}, unless the workflow has replaced that entry. */
    @SuppressWarnings("ReferenceEquality") // A renewed entry may have an equal status.
    public synchronized void removeUnlessRenewed(EntityName workflow, WorkflowStatus added) {
        entries.computeIfPresent(workflow, (name, entry) -> entry.status() == added ? null : entry);
    }

    synchronized void removeIf(Predicate<EntityName> filter) {
        entries.keySet().removeIf(filter);
    }

    public synchronized void remove(EntityName workflow) {
        entries.remove(workflow);
    }

    /** Returns the results that this node's workflows have not been able to store yet. */
    public StepResults stepResults() {
        return stepResults;
    }

    /** Returns the stuck workflows of one type, keyed by workflow ID. */
    public synchronized SortedMap<String, WorkflowStatus> findByType(String type, Instant now) {
        removeExpired(now);
        SortedMap<String, WorkflowStatus> found = new TreeMap<>();
        entries.forEach((workflow, entry) -> {
            if (workflow.type().equals(type)) {
                found.put(workflow.id(), entry.status());
            }
        });
        return Collections.unmodifiableSortedMap(found);
    }

    @GuardedBy("this")
    private void removeExpired(Instant now) {
        entries.values().removeIf(entry -> entry.expiresAt().isBefore(now));
    }
}
