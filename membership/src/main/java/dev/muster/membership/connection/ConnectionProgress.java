package dev.muster.membership.connection;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/**
 * Decides when one outbound connection is replaced. The only evidence for a connection is that the peer acknowledges
 * more of the messages that were sent on it.
 *
 * <p>Acknowledgments ride on the peer's own messages, so a healthy connection in use costs nothing. If they stop, the
 * sender requests one on every tick, and replaces the connection when enough requests have gone unanswered. Time is
 * counted in ticks, so that a pause of this node is not held against the connection.
 *
 * <p>The control connection is replaced whatever the reason, because its messages are all repeated. The message
 * connection also carries those of the application's own actors, which would be lost. Its requests therefore count only
 * while the peer is being heard from: a paused peer keeps that connection, and after an outage it is replaced second.
 *
 * <p>Not thread safe.
 */
@Pure
public final class ConnectionProgress {
    private static final Duration MIN_TICK = Duration.ofMillis(250);
    private static final int TICKS_PER_LEASE = 12;

    private static final int TICKS_BEFORE_REQUEST = 3;
    /** The last message of an exchange is usually acknowledged by the next exchange, and nobody is waiting for that. */
    private static final int IDLE_TICKS_BEFORE_REQUEST = 12;

    private static final int UNANSWERED_REQUESTS = 4;
    /** Each replacement doubles the wait, because the network or a machine may only be slow. */
    private static final int MAX_DOUBLINGS = 2;
    /** The doubling ends after this many ticks without a repeated request. */
    private static final int CALM_TICKS = 40;
    /** A message is acknowledged only as a whole, so each of this many bytes in the largest one adds a tick. */
    private static final int MIN_BYTES_PER_TICK = 8 << 10;

    /** What to do about the connection. */
    public enum Action {
        NONE,
        /** Request an acknowledgment on this connection. */
        REQUEST,
        /** Request one on both connections, because this one may be congested, or the way back may be broken. */
        REQUEST_ON_BOTH,
        REPLACE
    }

    private final boolean isControl;
    private int acknowledged;
    /** The messages up to this number were acknowledged, or were sent on a connection that has been replaced. */
    private int settled;

    private int sentAtFirstTick;
    private int stalledTicks;
    private int requests;
    private int replacements;
    private int calmTicks;
    private int largestBytes;
    private int largestNumber;

    public ConnectionProgress(boolean isControl) {
        this.isControl = isControl;
    }

    /** Returns the tick interval with which a connection is replaced after little more than half a node lease. */
    public static Duration tickInterval(Duration lease) {
        Duration share = lease.dividedBy(TICKS_PER_LEASE);
        return share.compareTo(MIN_TICK) < 0 ? MIN_TICK : share;
    }

    /**
     * Advances by one tick. Message numbers start at 1 and may wrap around.
     *
     * @param sent the number of the last message that was sent
     * @param latestAcknowledged the highest number that the peer has received
     * @param maxBytes the size of the largest message since the previous tick
     * @param isPeerHeard whether anything has arrived from the peer since the previous tick, on either connection
     */
    public Action tick(int sent, int latestAcknowledged, int maxBytes, boolean isPeerHeard) {
        if (latestAcknowledged != acknowledged) {
            acknowledged = latestAcknowledged;
            restartWait(acknowledged - settled > 0 ? acknowledged : settled);
        }
        calmTicks = requests > 1 ? 0 : Math.min(calmTicks + 1, CALM_TICKS);
        if (calmTicks == CALM_TICKS) {
            replacements = 0;
        }
        if (maxBytes > largestBytes / 2) {
            largestBytes = Math.max(largestBytes, maxBytes);
            largestNumber = sent;
        }
        if (sent == settled) {
            largestBytes = 0;
            return Action.NONE;
        }
        if (stalledTicks++ == 0) {
            sentAtFirstTick = sent;
        }
        if (stalledTicks < (sent == sentAtFirstTick ? IDLE_TICKS_BEFORE_REQUEST : TICKS_BEFORE_REQUEST)) {
            return Action.NONE;
        }
        int limit = (UNANSWERED_REQUESTS << Math.min(replacements, MAX_DOUBLINGS)) + largestBytes / MIN_BYTES_PER_TICK;
        if (requests == 0) {
            requests++;
            return Action.REQUEST;
        }
        if (!(isControl || isPeerHeard) || requests++ < limit) {
            return Action.REQUEST_ON_BOTH;
        }
        replacements++;
        restartWait(sent);
        return Action.REPLACE;
    }

    private void restartWait(int settledNumber) {
        settled = settledNumber;
        stalledTicks = 0;
        requests = 0;
        if (settled - largestNumber >= 0) {
            largestBytes = 0;
        }
    }
}
