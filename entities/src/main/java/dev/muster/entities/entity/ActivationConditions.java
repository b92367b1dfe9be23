package dev.muster.entities.entity;

import dev.muster.entities.lifecycle.Conditions;
import dev.muster.entities.lifecycle.Lifecycle;

/** Reads the conditions for an entity's lifecycle from its node, its shard and its queue. */
record ActivationConditions(EntityMailbox mailbox) implements Conditions {
    @Override
    public boolean hasLease() {
        return mailbox.hasLease();
    }

    @Override
    public boolean hasOnPassivate() {
        return mailbox.entities().hasOnPassivate();
    }

    @Override
    public boolean isRemembered() {
        return mailbox.shard().isRemembered();
    }

    @Override
    public boolean isShardStopping() {
        return mailbox.shard().isStopping();
    }

    @Override
    public boolean isShardStopped() {
        return mailbox.shard().isStopped();
    }

    @Override
    public boolean isPastStopDeadline() {
        return mailbox.shard().isPastStopDeadline();
    }

    @Override
    public boolean canRestart() {
        InputQueue queue = mailbox.queueIfPresent();
        FailureStreak streak = mailbox.entities().restartTracker().failureStreak(mailbox.entityId());
        // A stopping shard cannot wait for a backoff, but a start that would only fail again is of no use to it.
        return (isShardStopping() && (!streak.isCausedByStart() || hasQueuedRequests()))
                || (queue != null && queue.hasBackedOffTells())
                || streak.canRestart(mailbox.platform().nanoTime());
    }

    @Override
    public boolean hasQueuedRequests() {
        InputQueue queue = mailbox.queueIfPresent();
        return queue != null && queue.hasRequests();
    }

    @Override
    public boolean hasQueuedWork() {
        InputQueue queue = mailbox.queueIfPresent();
        return queue != null
                && (queue.hasBlockedRequests()
                        || queue.arrivedInputs()
                                .map(EntityInput::of)
                                .anyMatch(input -> Lifecycle.requiresActivation(input.kind())));
    }

    @Override
    public boolean hasQueuedCommands() {
        InputQueue queue = mailbox.queueIfPresent();
        return queue != null
                && queue.anyMatch(
                        input -> Lifecycle.revives(EntityInput.of(input).exactKind(mailbox.entities())));
    }

    @Override
    public boolean hasEarlierResults() {
        InputQueue queue = mailbox.queueIfPresent();
        return queue != null
                && queue.arrivedInputs()
                        .map(EntityInput::of)
                        .anyMatch(
                                input -> input.message() instanceof FeatureInput feature && feature.isEarlierResult());
    }

    @Override
    public boolean hasBacklog() {
        InputQueue queue = mailbox.queueIfPresent();
        return queue != null && queue.hasBlockedRequests();
    }
}
