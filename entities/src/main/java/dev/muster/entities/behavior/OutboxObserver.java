package dev.muster.entities.behavior;

import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.Effect;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** A source's entity, which sends encoded messages and follows their delivery. Only the entity's thread calls it. */
public interface OutboxObserver {
    /**
     * Is called after the recovery of an outbox, and whenever messages have been stored or answered.
     *
     * @param failure describes the oldest message that keeps failing; any thread may call it later
     */
    void onOutboxChanged(int unansweredCount, long unansweredBytes, Supplier<Optional<String>> failure);

    /** Handles rejections of messages with a {@linkplain OutboxTarget#tag tag}. Its write settles all of them. */
    Effect<Void> onRejections(List<Rejection> rejections);

    record Rejection(OutgoingMessage message, String reason) {}
}
