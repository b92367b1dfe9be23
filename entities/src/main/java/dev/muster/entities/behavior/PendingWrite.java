package dev.muster.entities.behavior;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entityapi.spi.AfterCommit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A write that an entity has started, with everything that must happen when it commits.
 *
 * @param nextState the state after the commit; for an erasure, the last state
 * @param replyFunction computes the reply from the new state; null if the request is only acknowledged
 * @param sideEffects the messages, timers and pipes to release after the commit
 * @param deliveryEntries the outbox messages and reminder changes to store in the same write
 * @param precomputedReply the reply, if it was computed before the write
 */
record PendingWrite(
        Object nextState,
        @Nullable Function<Object, ?> replyFunction,
        List<BehaviorOutput> sideEffects,
        List<DeliveryEntry> deliveryEntries,
        @Nullable BehaviorOutput precomputedReply) {
    /** Creates a write that has no side effects yet. */
    static PendingWrite of(Object nextState, @Nullable Function<Object, ?> replyFunction) {
        return new PendingWrite(nextState, replyFunction, List.of(), List.of(), null);
    }

    PendingWrite withPrecomputedReply(BehaviorOutput output) {
        return new PendingWrite(nextState, replyFunction, sideEffects, deliveryEntries, output);
    }

    PendingWrite withSideEffects(List<BehaviorOutput> additional) {
        List<BehaviorOutput> all = new ArrayList<>(sideEffects);
        all.addAll(additional);
        return new PendingWrite(nextState, replyFunction, all, deliveryEntries, precomputedReply);
    }

    PendingWrite withDeliveryEntries(List<DeliveryEntry> entries) {
        return new PendingWrite(nextState, replyFunction, sideEffects, List.copyOf(entries), precomputedReply);
    }

    PendingWrite withNextState(Object corrected) {
        return new PendingWrite(corrected, replyFunction, sideEffects, deliveryEntries, precomputedReply);
    }

    /** Returns the actions that were given to {@code thenRun}. */
    @SuppressWarnings("unchecked") // they take the entity's state type
    List<Consumer<? super Object>> afterCommitActions() {
        return replyFunction instanceof AfterCommit<?, ?> afterCommit
                ? ((AfterCommit<Object, ?>) afterCommit).actions()
                : List.of();
    }

    static int countPipes(List<BehaviorOutput> outputs) {
        int count = 0;
        for (BehaviorOutput output : outputs) {
            count += output instanceof BehaviorOutput.Pipe ? 1 : 0;
        }
        return count;
    }

    /**
     * Returns the reply for the caller. Runs the user's reply function unless the reply was precomputed.
     */
    BehaviorOutput computeReply() {
        if (precomputedReply != null) {
            return precomputedReply;
        }
        return BehaviorOutput.ofReply(replyFunction == null ? null : replyFunction.apply(nextState));
    }
}
