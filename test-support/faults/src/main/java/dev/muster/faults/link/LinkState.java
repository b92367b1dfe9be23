package dev.muster.faults.link;

import dev.muster.faults.Effect;
import dev.muster.faults.NetworkMode;

/**
 * The complete state of one direction between two nodes.
 *
 * @param passage whether the direction is open, cut or rejecting
 * @param faults the faults that affect traffic while it is open
 */
public record LinkState(Passage passage, LinkFaults faults) {
    /** An open direction without faults. */
    public static final LinkState CLEAR = new LinkState(Passage.OPEN, LinkFaults.NONE);

    /** Whether a direction is open, cut or rejecting. */
    public enum Passage {
        /** Traffic passes, subject to the {@link LinkFaults}. */
        OPEN,
        /**
         * No data is delivered, and the sender receives no error.
         *
         * <p>While the opposite direction is open, transport acknowledgments without payload still pass. In TCP these
         * are ACK and SYN-ACK segments, but not FIN or RST. Otherwise TCP would turn every one-way cut into a two-way
         * cut. In every {@link NetworkMode}, a node can therefore open and use a connection in the open direction, but
         * not in the cut direction. There, the connection attempt hangs or, in the modes {@code PROXY} and
         * {@code FILTER}, yields a connection that delivers nothing.
         */
        CUT,
        /**
         * No data is delivered, and each TCP segment is answered with a reset. A connection attempt is refused as if no
         * process were listening, and an end of an existing connection is reset when it next sends. Other packets are
         * dropped silently. Set both directions, as {@link Effect.Reject} does.
         */
        REJECT,
        /**
         * The proxy at one end is restarting; see {@link Effect.ProxyRestart}. This is the same as {@link #REJECT},
         * except that a network may also refuse a connection by accepting it and resetting it at once.
         */
        PROXY_DOWN
    }

    /** Returns a copy that is cut and has the same faults. */
    public LinkState cut() {
        return new LinkState(Passage.CUT, faults);
    }

    /** Returns whether the direction delivers no data, either silently or by rejecting it. */
    public boolean isCut() {
        return passage != Passage.OPEN;
    }

    /** Returns whether the direction answers TCP segments with resets. */
    public boolean isRejecting() {
        return passage == Passage.REJECT || passage == Passage.PROXY_DOWN;
    }
}
