package dev.muster.sharding.behavior;

import dev.muster.sharding.delivery.DeliveryEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What an entity is storing.
 *
 * @param nextState the state to be; the last one, if it is erased
 * @param replyFunction what the caller gets once it is stored; nothing when this is null
 * @param sideEffects what else the handler asked for
 * @param deliveryEntries what the entity is to remember from then on, beside its state
 * @param precomputedReply what the caller gets, if that is known already
 */
record PendingWrite(
        Object nextState,
        @Nullable Function<Object, ?> replyFunction,
        List<BehaviorOutput> sideEffects,
        List<DeliveryEntry> deliveryEntries,
        @Nullable BehaviorOutput precomputedReply) {
    /** One that nothing else follows yet. */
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

    /** The same, which leads to another state. */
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
        return (int)
                outputs.stream().filter(BehaviorOutput.Pipe.class::isInstance).count();
    }

    /** The caller's answer. Runs the user's code, unless it has run already. */
    BehaviorOutput computeReply() {
        return precomputedReply == null
                ? new BehaviorOutput.Reply(replyFunction == null ? null : replyFunction.apply(nextState))
                : precomputedReply;
    }
}
