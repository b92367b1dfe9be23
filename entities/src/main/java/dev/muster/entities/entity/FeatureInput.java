package dev.muster.entities.entity;

import dev.muster.entities.lifecycle.Input;
import java.time.Duration;

/** A message for an {@link EntityFeature}. It waits in the entity's mailbox, in order with the requests. */
public interface FeatureInput {
    /** The delay before an input is tried again when its node has no lease. */
    Duration NO_LEASE_DELAY = Duration.ofMillis(100);

    /** The delay before a {@linkplain EntityInstance#isThrottled throttled} input is tried again. */
    Duration THROTTLE_DELAY = Duration.ofMillis(500);

    /** Handles the input. The instance may be a later one than that which has caused it. */
    void handle(EntityInstance instance);

    /** Returns true if the input needs no turn now. It is called on arrival, whether or not the entity is active. */
    default boolean tryEndOnArrival(EntityMailbox mailbox) {
        return false;
    }

    /** Returns how the lifecycle treats the input. */
    default Input kind() {
        return Input.OwnWork.CONTINUATION;
    }

    /** Returns whether this is the result of a pipe whose instance has stopped. */
    default boolean isEarlierResult() {
        return false;
    }

    /** Returns whether the input follows from the instance's start alone, so that a restart would repeat it. */
    default boolean isStartWork() {
        return false;
    }

    /** Returns whether {@link #handle} will run no handler, so that it says nothing about the entity's health. */
    default boolean isObsolete() {
        return false;
    }

    /** Is called instead of {@link #handle} if the input is a pipe's result, and no instance of this activation can receive it. */
    default void discard() {}

    /** Is called instead of {@link #handle} if the input is a {@link Input.Request} and the entity cannot start. */
    default void refuse(String reason) {}
}
