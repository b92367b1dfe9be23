package dev.muster.runtime.consumer;

import dev.muster.sharding.Wire;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@link ShareLayout} of a share that has no offset. All shares of a consumer must use the same one, and a share
 * that never had an event cannot tell from its own state whether the consumer is new. So it polls the others:
 *
 * <ol>
 *   <li>While a member only knows ranges, the layout is ranges, and there is no poll.
 *   <li>If any share has a layout, that one is adopted.
 *   <li>If {@code muster.keep-rollback} is set, the layout is ranges.
 *   <li>If all shares vote {@link Vote#FREE}, the layout is stripes. Otherwise the poll is repeated.
 * </ol>
 *
 * <p>A share votes {@code FREE} only if rules 1 and 3 no longer apply on its node. It cannot choose ranges on its own
 * after that, so nodes that learn of the end of an upgrade at different times still agree. Thread safe.
 */
final class LayoutElection {
    @Wire("Vote")
    enum Vote {
        RANGES,
        STRIPES,
        /** The share has no offset and can use either layout. */
        FREE,
        /** The share has not read its offset yet, may still choose ranges, or did not answer. */
        UNKNOWN
    }

    private final BooleanSupplier allMembersSupportStripes;
    private final boolean keepsRollback;
    private boolean isOffsetKnown;
    private @Nullable ShareLayout layout;

    LayoutElection(BooleanSupplier allMembersSupportStripes, boolean keepsRollback) {
        this.allMembersSupportStripes = allMembersSupportStripes;
        this.keepsRollback = keepsRollback;
    }

    /** Records the layout of the share's stored offset, which is null if it has none. */
    synchronized void onOffsetRead(@Nullable ShareLayout storedLayout) {
        isOffsetKnown = true;
        if (storedLayout != null) {
            layout = storedLayout;
        }
    }

    synchronized Vote currentVote() {
        if (layout != null) {
            return layout == ShareLayout.STRIPES ? Vote.STRIPES : Vote.RANGES;
        }
        return isOffsetKnown && !keepsRollback && allMembersSupportStripes.getAsBoolean() ? Vote.FREE : Vote.UNKNOWN;
    }

    /** Runs one round. The result is null if another round is needed. */
    synchronized CompletionStage<@Nullable ShareLayout> runRound(Supplier<CompletionStage<List<Vote>>> collectVotes) {
        if (layout == null && !allMembersSupportStripes.getAsBoolean()) {
            layout = ShareLayout.RANGES;
        }
        return layout == null
                ? collectVotes.get().thenApply(this::decideFromVotes)
                : CompletableFuture.completedFuture(layout);
    }

    private synchronized @Nullable ShareLayout decideFromVotes(List<Vote> votes) {
        if (votes.contains(Vote.STRIPES)) {
            layout = ShareLayout.STRIPES;
        } else if (votes.contains(Vote.RANGES) || keepsRollback) {
            layout = ShareLayout.RANGES;
        } else if (!votes.contains(Vote.UNKNOWN)) {
            layout = ShareLayout.STRIPES;
        }
        return layout;
    }
}
