package dev.muster.membership.connection;

import dev.muster.membership.wire.Pure;

/**
 * Decides when a node checks whether a connection that has ended took messages with it. The check is a stamped frame,
 * which shows the peer the gap. It may open a connection that fails in turn, so a peer gets one check for each time that
 * it is heard, and a dead one gets a single one. Thread safe.
 */
@Pure
final class LossCheck {
    private boolean isAwaitingPeer;
    private boolean isDue;

    /** Returns whether to check now. */
    synchronized boolean onConnectionEnded() {
        isDue = isAwaitingPeer;
        isAwaitingPeer = true;
        return !isDue;
    }

    /** Returns whether to check now. */
    synchronized boolean onHeard() {
        isAwaitingPeer = isDue;
        isDue = false;
        return isAwaitingPeer;
    }

    /**
     * Returns whether a stamp shows that earlier messages are missing.
     *
     * @param isNumbered false for a frame that repeats the last number
     */
    static boolean isGap(int highestReceived, int number, boolean isNumbered) {
        return number - highestReceived > (isNumbered ? 1 : 0);
    }
}
