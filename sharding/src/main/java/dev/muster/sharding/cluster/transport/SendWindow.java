package dev.muster.sharding.cluster.transport;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The sender's side of a stream's flow control and retransmission (go-back-N). It keeps each batch until it is
 * acknowledged, and keeps the amount of those within a limit. A single message may exceed the limit, but only if
 * nothing else is in flight.
 *
 * <p>A credit carries the absolute position that the receiver has consumed, so it can be duplicated, reordered or
 * superseded without counting twice. Batches are resent only when the receiver reports a gap, never after a timeout, so
 * a slow connection carries nothing twice. Each resend begins a new <em>round</em>. A report names the round of the
 * batch that revealed the gap, so the reports that were already on their way cause no further resend.
 *
 * <p>Not thread safe; it is confined to an outbound stream.
 */
@Pure
public final class SendWindow {
    private final StreamPosition limit;
    private final Deque<Batch> unacknowledged = new ArrayDeque<>();
    private StreamPosition sent = StreamPosition.START;
    private StreamPosition acknowledged = StreamPosition.START;
    private long round;

    /** The content of a batch, and the position at which it starts. */
    public record Batch(StreamPosition startPosition, int messageCount, Cbor items) {}

    /**
     * Creates the window of a new stream.
     *
     * @param limit the maximum amount of data in flight
     */
    public SendWindow(StreamPosition limit) {
        this.limit = limit;
    }

    /** Returns whether one more batch of this size may be sent now. */
    public boolean hasCreditFor(int messages, int bytes) {
        StreamPosition inFlight = inFlight();
        boolean isAlone = inFlight.equals(StreamPosition.START) && messages == 1;
        return isAlone || inFlight.plusBatch(messages, bytes).isAtMost(limit);
    }

    /** Records and returns a batch that {@link #hasCreditFor} has allowed. */
    public Batch recordSent(int messages, Cbor items) {
        if (!hasCreditFor(messages, items.size())) {
            throw new AssertionError("No credit for " + messages + " messages, " + items.size() + " bytes: sent " + sent
                    + ", acknowledged " + acknowledged + ", limit " + limit);
        }
        Batch batch = new Batch(sent, messages, items);
        unacknowledged.add(batch);
        sent = sent.plusBatch(messages, items.size());
        return batch;
    }

    /** Returns an empty batch, which makes the receiver send credit and report any gap. */
    public Batch probe() {
        return new Batch(sent, 0, StreamItemCodec.NO_ITEMS);
    }

    /**
     * Records that the receiver has consumed the stream up to {@code position}. A position that is stale or was never
     * sent is ignored.
     */
    public void onCredit(StreamPosition position) {
        if (acknowledged.isAtMost(position) && position.isAtMost(sent)) {
            acknowledged = position;
            while (unacknowledged.size() > sent.batches() - position.batches()) {
                unacknowledged.remove();
            }
        }
    }

    /** Returns the batches to resend, in order, after the receiver has reported a gap in the given round. */
    public List<Batch> onGap(long gapRound) {
        if (gapRound != round) {
            return List.of();
        }
        round++;
        return List.copyOf(unacknowledged);
    }

    /** Returns the round that every batch carries. */
    public long round() {
        return round;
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
