package dev.muster.runtime.consumer;

import dev.muster.sharding.Wire;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@link Layout} of a share that has no offset. All shares of a consumer must use the same one, and a share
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

    private final BooleanSupplier allMembersKnowStripes;
    private final boolean keepsRollback;
    private boolean isOffsetKnown;
    private @Nullable Layout layout;

    LayoutElection(BooleanSupplier allMembersKnowStripes, boolean keepsRollback) {
        this.allMembersKnowStripes = allMembersKnowStripes;
        this.keepsRollback = keepsRollback;
    }

    /** Records the layout of the share's stored offset, which is null if it has none. */
    synchronized void onOffsetRead(@Nullable Layout stored) {
        isOffsetKnown = true;
        if (stored != null) {
            layout = stored;
        }
    }

    synchronized Vote vote() {
        if (layout != null) {
            return layout == Layout.STRIPES ? Vote.STRIPES : Vote.RANGES;
        }
        return isOffsetKnown && !keepsRollback && allMembersKnowStripes.getAsBoolean() ? Vote.FREE : Vote.UNKNOWN;
    }

    /** Runs one round. The result is null if another round is needed. */
    synchronized CompletionStage<@Nullable Layout> elect(Supplier<CompletionStage<List<Vote>>> poll) {
        if (layout == null && !allMembersKnowStripes.getAsBoolean()) {
            layout = Layout.RANGES;
        }
        return layout == null ? poll.get().thenApply(this::count) : CompletableFuture.completedFuture(layout);
    }

    private synchronized @Nullable Layout count(List<Vote> votes) {
        if (votes.contains(Vote.STRIPES)) {
            layout = Layout.STRIPES;
        } else if (votes.contains(Vote.RANGES) || keepsRollback) {
            layout = Layout.RANGES;
        } else if (!votes.contains(Vote.UNKNOWN)) {
            layout = Layout.STRIPES;
        }
        return layout;
    }
}
