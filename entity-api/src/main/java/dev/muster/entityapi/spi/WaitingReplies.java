package dev.muster.entityapi.spi;

import org.jspecify.annotations.Nullable;

/** The callers in a {@code Waiting}. */
public interface WaitingReplies {
    /** The maximum number of callers without a key in one queue. */
    int MAX_WAITING = 1000;

    /** The maximum number of keyed requests and stored messages in all queues of one entity, which enforces it. */
    int MAX_KEYED = 10_000;

    void replyAll(@Nullable Object value);

    void rejectAll(@Nullable String code, String reason);

    int size();
}
