package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.ReceiverWait;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Signals that an input cannot take effect until some of the entity's earlier work has ended. Nothing was done. The
 * handler is run again later, because the state may have changed by then.
 */
public final class WriteBlockedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient BooleanSupplier canRetry;
    private final Kind kind;
    private final transient @Nullable ReceiverWait receiverWait;

    /** What the input waits for. */
    public enum Kind {
        /** Room in the outbox. */
        OUTBOX,
        /** The outbox messages in flight, before an erasure. */
        ERASURE,
        /** The end of a pipe, because too many are pending. */
        PIPES,
        /** Room at the receiver of a tell. */
        RECEIVER
    }

    public WriteBlockedException(String reason, boolean isErasure, BooleanSupplier canRetry) {
        this(reason, isErasure ? Kind.ERASURE : Kind.OUTBOX, canRetry);
    }

    public WriteBlockedException(String reason, Kind kind, BooleanSupplier canRetry) {
        this(reason, kind, canRetry, null);
    }

    WriteBlockedException(String reason, ReceiverWait wait) {
        this(reason, Kind.RECEIVER, wait::hasRoom, wait);
    }

    private WriteBlockedException(
            String reason, Kind kind, BooleanSupplier canRetry, @Nullable ReceiverWait receiverWait) {
        super(reason, null, false, false);
        this.receiverWait = receiverWait;
        this.kind = kind;
        this.canRetry = canRetry;
    }

    /** Returns whether another attempt could succeed now. Only valid for the instance that had to wait. */
    public boolean canRetry() {
        return canRetry.getAsBoolean();
    }

    /** Returns whether the handler called {@code forget()}. */
    public boolean isErasure() {
        return kind == Kind.ERASURE;
    }

    /** Returns null unless the kind is {@link Kind#RECEIVER}. */
    public @Nullable ReceiverWait receiverWait() {
        return receiverWait;
    }

    public Kind kind() {
        return kind;
    }

    public boolean waitsForStoredMessages() {
        return kind == Kind.OUTBOX || kind == Kind.ERASURE;
    }
}
