package dev.muster.runtime.consumer;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.sharding.Wire;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the {@link ShareLayout} for a share that has no offset yet. All shares of a consumer must use the same
 * layout, and a share that has never had an event cannot determine from its own state whether the consumer is new. It
 * therefore polls the other shares and applies the first rule that matches:
 *
 * <ol>
 *   <li>If any share already has a layout, that layout is adopted.
 *   <li>If all shares vote {@link Vote#FREE}, the layout is stripes. Otherwise the poll is repeated.
 * </ol>
 *
 * <p>Only stored offsets of releases up to 439c92586 have ranges. Thread safe.
 */
final class LayoutElection {
    @Wire("Vote")
    enum Vote {
        RANGES,
        STRIPES,
        /** The share has no offset and can use either layout. */
        FREE,
        /** The share has not read its offset yet, or did not reply. */
        UNKNOWN
    }

    @GuardedBy("this")
    private boolean isOffsetKnown;

    @GuardedBy("this")
    private @Nullable ShareLayout layout;

    /** Returns an election whose result is known without a vote. */
    static LayoutElection decided(ShareLayout layout) {
        LayoutElection election = new LayoutElection();
        election.onOffsetRead(layout);
        return election;
    }

    /** Records the layout of the share's stored offset. The argument is null if the share has no offset. */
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
        return isOffsetKnown ? Vote.FREE : Vote.UNKNOWN;
    }

    /** Runs one round of the election. The stage completes with null if another round is needed. */
    synchronized CompletionStage<@Nullable ShareLayout> runRound(Supplier<CompletionStage<List<Vote>>> collectVotes) {
        return layout == null
                ? collectVotes.get().thenApply(this::decideFromVotes)
                : CompletableFuture.completedFuture(layout);
    }

    private synchronized @Nullable ShareLayout decideFromVotes(List<Vote> votes) {
        if (votes.contains(Vote.STRIPES)) {
            layout = ShareLayout.STRIPES;
        } else if (votes.contains(Vote.RANGES)) {
            layout = ShareLayout.RANGES;
        } else if (!votes.contains(Vote.UNKNOWN)) {
            layout = ShareLayout.STRIPES;
        }
        return layout;
    }
}
