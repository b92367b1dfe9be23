package dev.muster.sharding.transport;

import dev.muster.membership.wire.Pure;
import java.util.Optional;

/**
 * The receiver's side of a stream's flow control: which batches are new, and when to tell the sender what has been taken. What
 * the network lost is seen as a gap and counted as taken, so that its credit is not lost too.
 *
 * <p>Not thread safe: an inbound stream owns it.
 */
@Pure
public final class ReceiveWindow {
    private final StreamPosition creditThreshold;
    private final long delayNanos;
    private StreamPosition received = StreamPosition.START;
    private StreamPosition acknowledged = StreamPosition.START;
    private boolean isProbed;
    private boolean hasPendingCredit;
    private long pendingSinceNanos;
    private long lostMessages;

    /**
     * For a stream of which nothing has arrived.
     *
     * @param creditThreshold how much of it makes a return due at once
     * @param delayNanos how long less than that may wait for more
     */
    public ReceiveWindow(StreamPosition creditThreshold, long delayNanos) {
        this.creditThreshold = creditThreshold;
        this.delayNanos = delayNanos;
    }

    /**
     * A batch has arrived.
     *
     * @param startPosition where it begins
     * @param messages how many messages it has; none when the sender asks what has been taken
     * @return whether its messages are to be taken; those of a batch that came before are not
     */
    public boolean onBatch(StreamPosition startPosition, int messages, int bytes, long nowNanos) {
        if (!received.isAtMost(startPosition)) {
            return false;
        }
        lostMessages += startPosition.messages() - received.messages();
        received = messages == 0 ? startPosition : startPosition.plusBatch(messages, bytes);
        isProbed |= messages == 0;
        if (!hasPendingCredit) {
            hasPendingCredit = true;
            pendingSinceNanos = nowNanos;
        }
        return true;
    }

    /** What to tell the sender now: up to where everything has been taken. None when there is nothing new, or it may wait. */
    public Optional<StreamPosition> pollCredit(long nowNanos) {
        boolean isThresholdReached = received.minus(acknowledged).reachesAnyLimitOf(creditThreshold);
        boolean isDue =
                isProbed || (hasPendingCredit && (isThresholdReached || nowNanos - pendingSinceNanos >= delayNanos));
        if (!isDue) {
            return Optional.empty();
        }
        acknowledged = received;
        hasPendingCredit = false;
        isProbed = false;
        return Optional.of(received);
    }

    /** Whether a return will be due after a while, if it is not due now. */
    public boolean hasPendingCredit() {
        return hasPendingCredit;
    }

    /** How many messages the network has lost so far. */
    public long lostMessages() {
        return lostMessages;
    }
}
