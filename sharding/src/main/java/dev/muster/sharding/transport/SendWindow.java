package dev.muster.sharding.transport;

import dev.muster.membership.wire.Pure;

/**
 * The sender's side of a stream's flow control: what has been sent and not been taken by the receiver stays within a limit. Only
 * a message that is larger than the limit goes beyond it, and only when nothing else is under way.
 *
 * <p>The receiver returns credit as the position up to which it has taken everything. A return can therefore be repeated,
 * overtaken by a later one, or lost before a later one, and never counts twice. When the last one is lost, or the last batch
 * was, a sender without credit would wait for ever: it is told by {@link #tryStartProbe} to ask.
 *
 * <p>Not thread safe: an outbound stream owns it.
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
     * For a stream of which nothing has been sent.
     *
     * @param limit how much may be under way
     * @param probeIntervalNanos how long a sender without credit waits before it asks for it
     */
    public SendWindow(StreamPosition limit, long probeIntervalNanos) {
        this.limit = limit;
        this.probeIntervalNanos = probeIntervalNanos;
    }

    /** Whether one more batch of that size may be sent now. */
    public boolean hasCreditFor(int messages, int bytes) {
        StreamPosition inFlight = inFlight();
        boolean isAlone = inFlight.equals(StreamPosition.START) && messages == 1;
        return isAlone || inFlight.plusBatch(messages, bytes).isAtMost(limit);
    }

    /** Sends a batch, which {@link #hasCreditFor} must have admitted; returns the position in front of it. */
    public StreamPosition recordSent(int messages, int bytes) {
        if (!hasCreditFor(messages, bytes)) {
            throw new AssertionError("No credit for " + messages + " messages, " + bytes + " bytes: sent " + sent
                    + ", acknowledged " + acknowledged + ", limit " + limit);
        }
        StreamPosition startPosition = sent;
        sent = sent.plusBatch(messages, bytes);
        return startPosition;
    }

    /** The receiver has taken everything up to {@code position}; what lies behind an earlier return, or was never sent, is ignored. */
    public void onCredit(StreamPosition position) {
        if (acknowledged.isAtMost(position) && position.isAtMost(sent) && !position.equals(acknowledged)) {
            acknowledged = position;
            isBlocked = false;
        }
    }

    /** There is something to send and no credit for it. */
    public void markBlocked(long nowNanos) {
        if (!isBlocked) {
            isBlocked = true;
            blockedAtNanos = nowNanos;
        }
    }

    /** Whether it is time to ask the receiver what it has taken; true once per patience while no credit comes. */
    public boolean tryStartProbe(long nowNanos) {
        if (!isBlocked || nowNanos - blockedAtNanos < probeIntervalNanos) {
            return false;
        }
        blockedAtNanos = nowNanos;
        return true;
    }

    /** Behind everything that has been sent. */
    public StreamPosition sent() {
        return sent;
    }

    /** What has been sent and not been taken. */
    public StreamPosition inFlight() {
        return sent.minus(acknowledged);
    }
}
