package dev.muster.sharding;

/**
 * One element of a {@link Feed}: an event or message, or a marker.
 *
 * <pre>{@code
 * if (update instanceof Update.Item<Position> item) {
 *     map.move(item.value());
 * } else if (update instanceof Update.Gap<Position>) {
 *     map.reload();
 * }
 * }</pre>
 *
 * @param <T> the type of the events or messages
 */
public sealed interface Update<T> {
    /** Returns the position just after this element. {@link Feed#after} resumes from it, on any node. */
    FeedPosition position();

    /**
     * An event or a message. All subscribers on a node get the same object, so they must not modify the value.
     *
     * @param <T> the type of the value
     */
    record Item<T>(FeedPosition position, T value) implements Update<T> {}

    /**
     * The first element of a subscription that starts from now. Everything after its position follows, so state that
     * you load now cannot miss a change.
     *
     * @param <T> the type of the feed's values
     */
    record Started<T>(FeedPosition position) implements Update<T> {}

    /**
     * Reports that items may be missing at this point. The subscription continues after it.
     *
     * @param <T> the type of the feed's values
     */
    record Gap<T>(FeedPosition position, GapReason reason) implements Update<T> {}

    /** Why items may be missing. */
    enum GapReason {
        /**
         * The topic has moved to another node or was dropped from memory, and with it the messages that it retained.
         */
        OWNER_CHANGED,
        /** The subscriber fell further behind than the topic retains messages. */
        FELL_BEHIND,
        /**
         * A message has another type than the subscriber expects or this release cannot decode it, an event has a value
         * that only a newer release reads, or the upcast of an event returned null.
         */
        UNREADABLE,
        /** The events were deleted after a snapshot. */
        DELETED,
        /** The entity was erased. Any events that follow belong to a new entity with the same id. */
        ERASED,
        /** The position is not one that this feed has reached. The subscription continues from now. */
        UNKNOWN_POSITION
    }
}
