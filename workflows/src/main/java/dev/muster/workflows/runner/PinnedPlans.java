package dev.muster.workflows.runner;

import dev.muster.entityapi.codec.BinaryDiff;
import dev.muster.workflows.saga.PinnedPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The encoded plans with which the unfinished calls of branches were first attempted. Other branches change the plan in
 * the meantime, but all attempts under one idempotency key must have the same body. Immutable.
 *
 * <p>A plan is pinned only when it is about to change. Up to 100 calls may each need their own version, so only the
 * newest is stored in full.
 */
record PinnedPlans(List<PinnedPlan> versions) {
    boolean contains(String tag) {
        return versions.stream().anyMatch(version -> version.tags().contains(tag));
    }

    /** Returns the plan of a call, which must have one. */
    byte[] get(String tag) {
        byte[] plan = versions.get(0).bytes();
        for (int index = 0; !versions.get(index).tags().contains(tag); index++) {
            plan = BinaryDiff.apply(plan, versions.get(index + 1).bytes());
        }
        return plan;
    }

    PinnedPlans with(List<String> tags, byte[] plan) {
        List<PinnedPlan> next = new ArrayList<>(versions);
        if (!next.isEmpty()) {
            next.set(
                    0,
                    new PinnedPlan(
                            next.get(0).tags(),
                            BinaryDiff.between(plan, next.get(0).bytes())));
        }
        next.add(0, new PinnedPlan(tags, plan));
        return new PinnedPlans(next);
    }

    /** Drops the plans that none of the given calls needs. */
    PinnedPlans retain(Set<String> tags) {
        List<PinnedPlan> kept = new ArrayList<>();
        boolean followsDropped = false;
        for (PinnedPlan version : versions) {
            List<String> needed = version.tags().stream().filter(tags::contains).toList();
            if (!needed.isEmpty()) {
                byte[] bytes = followsDropped ? get(needed.get(0)) : version.bytes();
                if (followsDropped && !kept.isEmpty()) {
                    bytes = BinaryDiff.between(
                            get(kept.get(kept.size() - 1).tags().get(0)), bytes);
                }
                kept.add(new PinnedPlan(needed, bytes));
            }
            followsDropped = needed.isEmpty();
        }
        return new PinnedPlans(kept);
    }
}
