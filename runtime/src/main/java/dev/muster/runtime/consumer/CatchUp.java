package dev.muster.runtime.consumer;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Detects when the reader of a held share has caught up with the event log. Checks must not overlap. */
final class CatchUp {
    private final BacklogScanner scanner;
    private final RecentSequenceNrs handled;
    private volatile @Nullable UnreadEvents previous;

    CatchUp(BacklogScanner scanner, RecentSequenceNrs handled) {
        this.scanner = scanner;
        this.handled = handled;
    }

    /** Returns whether the reader has handled all events that were stored at the previous check. */
    CompletionStage<Boolean> check(ConsumerShare.Position position) {
        return scanner.scan(position).thenApply(unread -> {
            UnreadEvents earlier = previous;
            previous = unread;
            return earlier != null && unread.isPast(earlier, handled::lastOf);
        });
    }
}
