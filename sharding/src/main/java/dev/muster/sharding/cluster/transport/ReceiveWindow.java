package dev.muster.sharding.cluster.transport;

import dev.muster.membership.wire.Pure;
import java.util.Optional;

/**
 * The receiver's side of a stream's flow control. It detects duplicate batches and decides when to send credit. A batch
 * that the network lost shows up as a gap and is acknowledged too, so that its credit is not lost.
 *
 * <p>Not thread safe; it is confined to an inbound stream.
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
     * Creates the window of a new stream.
     *
     * @param creditThreshold the amount of unacknowledged data at which credit is sent immediately
     * @param delayNanos how long credit below the threshold may be delayed
     */
    public ReceiveWindow(StreamPosition creditThreshold, long delayNanos) {
        this.creditThreshold = creditThreshold;
        this.delayNanos = delayNanos;
    }

    /**
     * Records the arrival of a batch.
     *
     * @param startPosition the stream position at which the batch begins
     * @param messages the number of messages; 0 for a credit probe
     * @return true if the messages should be dispatched, or false if the batch is a duplicate or out of date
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

    /** Returns the position to acknowledge now, or empty if there is nothing new or the credit can still be delayed. */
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

    /** Makes credit due now, as a probe does. */
    void requestCredit() {
        isProbed = true;
    }

    /** Returns whether credit is due now or will become due after the delay. */
    public boolean hasPendingCredit() {
        return hasPendingCredit;
    }

    /** Returns the number of messages that the network has lost so far. */
    public long lostMessages() {
        return lostMessages;
    }
}
