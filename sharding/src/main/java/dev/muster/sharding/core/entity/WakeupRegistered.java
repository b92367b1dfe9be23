package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.DeliveryTracker;
import org.jspecify.annotations.Nullable;

/**
 * The mailbox message for the result of storing the entity's wake-up time, which a write is waiting for.
 *
 * @param origin identifies the instance whose write it is
 * @param write starts the write
 * @param failure null on success
 */
record WakeupRegistered(
        DeliveryTracker origin, Runnable write, @Nullable Throwable failure) {}
