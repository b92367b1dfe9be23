package dev.muster.sharding.cluster.transport;

import dev.muster.membership.wire.Pure;
import java.util.Optional;

/**
 * The receiver's side of a stream's flow control and retransmission. It accepts each batch once and in order, and
 * decides when to send credit. A batch behind a gap is discarded, and the credit reports the gap (see
 * {@link SendWindow}).
 *
 * <p>Not thread safe; it is confined to an inbound stream.
 */
@Pure
public final class ReceiveWindow {
    private final StreamPosition creditThreshold;
    private StreamPosition received = StreamPosition.START;
    private StreamPosition acknowledged = StreamPosition.START;
    private boolean isProbed;
    private boolean hasPendingCredit;
    private long gapRound = StreamCredit.NO_GAP;

    /**
     * Creates the window of a new stream.
     *
     * @param creditThreshold the amount of unacknowledged data at which credit is sent immediately
     */
    public ReceiveWindow(StreamPosition creditThreshold) {
        this.creditThreshold = creditThreshold;
    }

    /**
     * Records the arrival of a batch.
     *
     * @param startPosition the stream position at which the batch begins
     * @param messages the number of messages; 0 for a credit probe
     * @return true if the messages should be dispatched, or false if the batch is a duplicate or follows a gap
     */
    public boolean onBatch(StreamPosition startPosition, int messages, int bytes, long round) {
        if (!received.isAtMost(startPosition)) {
            return false;
        }
        if (!received.equals(startPosition)) {
            isProbed |= messages == 0 || round > gapRound;
            gapRound = Math.max(gapRound, round);
            return false;
        }
        gapRound = StreamCredit.NO_GAP;
        received = messages == 0 ? startPosition : startPosition.plusBatch(messages, bytes);
        isProbed |= messages == 0;
        hasPendingCredit = true;
        return true;
    }

    /** Returns the position to acknowledge now, or empty if there is nothing new or the credit can still be delayed. */
    public Optional<StreamPosition> pollCredit() {
        if (!isProbed && !received.minus(acknowledged).reachesAnyLimitOf(creditThreshold)) {
            return Optional.empty();
        }
        acknowledged = received;
        hasPendingCredit = false;
        isProbed = false;
        return Optional.of(received);
    }

    /** Returns the latest round in which a batch was discarded, unless one has been accepted since. */
    public long gapRound() {
        return gapRound;
    }

    StreamPosition received() {
        return received;
    }

    /**
     * Records that a batch has carried the credit for all that was received. It does not count toward the threshold,
     * because it may wait behind other batches, and a stream that is busy must not.
     */
    void onCreditCarried() {
        hasPendingCredit = false;
    }

    /** Makes credit due now, as a probe does. */
    void requestCredit() {
        isProbed = true;
    }

    /** Returns whether a batch has not been acknowledged yet. */
    public boolean hasPendingCredit() {
        return hasPendingCredit;
    }
}
