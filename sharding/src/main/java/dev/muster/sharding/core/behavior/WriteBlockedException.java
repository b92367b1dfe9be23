package dev.muster.sharding.core.behavior;

import java.util.function.BooleanSupplier;

/**
 * Signals that a write cannot start until some of the entity's stored messages have been delivered: the outbox is full,
 * or an erasure is waiting for messages in flight. Nothing was done. The handler is run again later, because the state
 * may have changed by then.
 */
public final class WriteBlockedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient BooleanSupplier canRetry;
    private final boolean isErasure;

    public WriteBlockedException(String reason, boolean isErasure, BooleanSupplier canRetry) {
        super(reason, null, false, false);
        this.isErasure = isErasure;
        this.canRetry = canRetry;
    }

    /** Returns whether another attempt could succeed now. Only valid for the instance that had to wait. */
    public boolean canRetry() {
        return canRetry.getAsBoolean();
    }

    /** Returns whether the handler called {@code forget()}. */
    public boolean isErasure() {
        return isErasure;
    }
}
