package dev.muster.runtime.consumer;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.consumer.ConsumerShare.Position;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Finds the {@link UnreadEvents} of a share. While the share stands still, it reads only new events. Thread safe. */
final class BacklogScanner {
    /** An entity that is being erased serves nothing else meanwhile, so a scan starts no page after this time. */
    private static final Duration TIME_LIMIT = Duration.ofSeconds(3);

    private final AttachedConsumer<?> consumer;
    private final int share;

    @GuardedBy("this")
    private @Nullable Scan last;

    private record Scan(String offset, List<ShareLayout> layouts, UnreadEvents unread) {}

    BacklogScanner(AttachedConsumer<?> consumer, int share) {
        this.consumer = consumer;
        this.share = share;
    }

    CompletableFuture<UnreadEvents> scan(Position position) {
        return CompletableFuture.supplyAsync(() -> scanNow(position.offset(), position.layouts()), consumer.executor());
    }

    private synchronized UnreadEvents scanNow(String offset, List<ShareLayout> layouts) {
        EventOffset stored = new EventOffset(offset);
        ShareLayout layout = ShareLayout.fromStoredOffset(stored);
        UnreadEvents known =
                last != null && last.offset().equals(offset) && last.layouts().equals(layouts)
                        ? last.unread()
                        : UnreadEvents.after(layout == null ? stored : layout.toLogOffset(stored));
        Predicate<String> isInShare = id -> layouts.stream().anyMatch(possible -> possible.shareOf(id) == share);
        long endNanos = consumer.host().platform().nanoTime() + TIME_LIMIT.toNanos();
        UnreadEvents unread = known.scan(
                after -> consumer.host().readEvents(consumer.typeName(), after, isInShare),
                isInShare,
                () -> consumer.host().platform().nanoTime() - endNanos < 0);
        last = new Scan(offset, layouts, unread);
        return unread;
    }
}
