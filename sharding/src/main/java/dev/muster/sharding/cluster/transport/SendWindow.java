package dev.muster.sharding.cluster.transport;

import dev.muster.membership.wire.Pure;

/**
 * The sender's side of a stream's flow control. It keeps the amount of unacknowledged data within a limit. A single
 * message may exceed the limit, but only if nothing else is in flight.
 *
 * <p>A credit carries the absolute position that the receiver has consumed, so it can be duplicated, reordered or
 * superseded without counting twice. If the last credit or the last batch is lost, a blocked sender would wait forever,
 * so {@link #tryStartProbe} indicates when to request credit again.
 *
 * <p>Not thread safe; it is confined to an outbound stream.
 */
@Pure
public final class SendWindow {
    private final StreamPosition limit;
    private final long probeIntervalNanos;
    private StreamPosition sent = StreamPosition.START;
    private StreamPosition acknowledged = StreamPosition.START;
    private boolean isBlocked;
    private long blockedAtNanos;

    /**
     * Creates the window of a new stream.
     *
     * @param limit the maximum amount of data in flight
     * @param probeIntervalNanos how long a blocked sender waits before it requests credit
     */
    public SendWindow(StreamPosition limit, long probeIntervalNanos) {
        this.limit = limit;
        this.probeIntervalNanos = probeIntervalNanos;
    }

    /** Returns whether one more batch of this size may be sent now. */
    public boolean hasCreditFor(int messages, int bytes) {
        StreamPosition inFlight = inFlight();
        boolean isAlone = inFlight.equals(StreamPosition.START) && messages == 1;
        return isAlone || inFlight.plusBatch(messages, bytes).isAtMost(limit);
    }

    /** Records a batch that {@link #hasCreditFor} has allowed, and returns the position at which it starts. */
    public StreamPosition recordSent(int messages, int bytes) {
        if (!hasCreditFor(messages, bytes)) {
            throw new AssertionError("No credit for " + messages + " messages, " + bytes + " bytes: sent " + sent
                    + ", acknowledged " + acknowledged + ", limit " + limit);
        }
        StreamPosition startPosition = sent;
        sent = sent.plusBatch(messages, bytes);
        return startPosition;
    }

    /**
     * Records that the receiver has consumed the stream up to {@code position}. A position that is stale or was never
     * sent is ignored.
     */
    public void onCredit(StreamPosition position) {
        if (acknowledged.isAtMost(position) && position.isAtMost(sent) && !position.equals(acknowledged)) {
            acknowledged = position;
            isBlocked = false;
        }
    }

    /** Records that a message is waiting for credit. */
    public void markBlocked(long nowNanos) {
        if (!isBlocked) {
            isBlocked = true;
            blockedAtNanos = nowNanos;
        }
    }

    /**
     * Returns whether to send a credit probe now. The result is true once per probe interval while the sender is
     * blocked.
     */
    public boolean tryStartProbe(long nowNanos) {
        if (!isBlocked || nowNanos - blockedAtNanos < probeIntervalNanos) {
            return false;
        }
        blockedAtNanos = nowNanos;
        return true;
    }

    /** Returns the position after the last batch that was sent. */
    public StreamPosition sent() {
        return sent;
    }

    /** Returns the amount that has been sent but not acknowledged. */
    public StreamPosition inFlight() {
        return sent.minus(acknowledged);
    }
}
