package dev.muster.membership.connection;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/**
 * Decides when one outbound connection is replaced. The only evidence for a connection is that the peer acknowledges
 * more of the messages that were sent on it.
 *
 * <p>Acknowledgments ride on the peer's own messages, so a healthy connection in use costs nothing. If they stop, the
 * sender wants one on every tick, and replaces the connection when enough of these ticks have brought no progress. Time is
 * counted in ticks, so that a pause of this node is not held against the connection.
 *
 * <p>The control connection is replaced whatever the reason, because its messages are all repeated. If the peer is silent
 * on both connections, it may only be late, so the wait grows with the round trips that this node has measured. The message
 * connection also carries those of the application's own actors, which would be lost. Its requests therefore count only
 * while both nodes are ready to use it: it survives a pause or a slow serializer, and after an outage it is replaced
 * second.
 *
 * <p>Requests and replacements are subject to the node's {@link CheckBudget}. A connection is never replaced before its
 * first request has had its turn. {@link RequestPace} leaves out the later requests while the peer does not answer.
 *
 * <p>Not thread safe.
 */
@Pure
public final class ConnectionProgress {
    public static final Duration TICK = Duration.ofMillis(250);

    private static final int TICKS_BEFORE_REQUEST = 3;
    /** The last message of an exchange is usually acknowledged by the next exchange, and nobody is waiting for that. */
    private static final int IDLE_TICKS_BEFORE_REQUEST = 12;
    /** This many unacknowledged messages with long pauses between them may be the retries of a sender that waits. */
    private static final int MAX_LONE_MESSAGES = 4;

    private static final int MIN_REQUESTS = 4;
    /** A node that leaves waits only five seconds for the messages of its hand-offs, however long the lease is. */
    private static final int MAX_MESSAGE_CONNECTION_REQUESTS = 8;
    /**
     * The further requests for a connection that is being opened or was recently replaced. On a busy machine, each
     * replacement would otherwise interrupt a TLS handshake and add another.
     */
    private static final int PATIENT_REQUESTS = 12;
    /** A replacement is no longer recent after this many ticks without a repeated request. */
    private static final int CALM_TICKS = 40;
    /** A message is acknowledged only as a whole, so each of this many bytes in the largest one adds a request. */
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
    private final long usualRequests;
    private int acknowledged;
    /** The messages up to this number were acknowledged, or were sent on a connection that has been replaced. */
    private int settled;

    private int sentAtFirstTick;
    private int stalledTicks;
    private int loneMessages;
    private int requests;
    /** Whether the nodes have been ready since the last tick that counted. */
    private boolean wereNodesReady;

    private int largestBytes;
    private int largestNumber;

    private boolean isLate;
    private boolean isConnecting;
    /** The acknowledgment of this number shows that the latest attempt to connect has succeeded. */
    private int sentWhenConnecting;

    private int ticksUntilCalm;

    /** Creates the state of a connection whose requests last three eighths of the node lease, within the limits above. */
    public ConnectionProgress(boolean isControl, Duration lease) {
        this.isControl = isControl;
        long share = Math.max(MIN_REQUESTS, lease.dividedBy(TICK) * 3 / 8);
        this.usualRequests = isControl ? share : Math.min(share, MAX_MESSAGE_CONNECTION_REQUESTS);
    }

    /** Notes that a new connection is being opened, for example after a reset. */
    public void onConnecting(int sent) {
        isConnecting = true;
        sentWhenConnecting = sent;
        requests = Math.min(requests, 1);
    }

    /** Returns whether an acknowledgment is overdue, so that the connection has been or should be checked. */
    public boolean isLate() {
        return isLate;
    }

    /**
     * Advances by one tick. Message numbers start at 1 and may wrap around.
     *
     * @param sent the number of the last message that was sent
     * @param latestAcknowledged the highest number that the peer has received
     * @param maxBytes the size of the largest message since the previous tick
     * @param areNodesReady whether the peer has answered a request since the previous tick, and neither node is stuck
     *     in a serializer
     */
    public Action tick(int sent, int latestAcknowledged, int maxBytes, boolean areNodesReady, CheckBudget budget) {
        wereNodesReady |= areNodesReady;
        Action action = decide(sent, latestAcknowledged, maxBytes, budget);
        wereNodesReady &= action == Action.NONE && requests > 0;
        assert requests <= stalledTicks : requests + " requests in " + stalledTicks + " ticks";
        assert action == Action.NONE || action == Action.REPLACE || sent != settled : "a request after " + settled;
        return action;
    }

    private Action decide(int sent, int latestAcknowledged, int maxBytes, CheckBudget budget) {
        if (latestAcknowledged != acknowledged) {
            if (isControl && requests > 0 && !isConnecting && ticksUntilCalm == 0) {
                budget.recordRoundTrip(requests);
            }
            acknowledged = latestAcknowledged;
            restartWait(acknowledged - settled > 0 ? acknowledged : settled);
        }
        isConnecting &= acknowledged - sentWhenConnecting < 0;
        if (ticksUntilCalm > 0) {
            ticksUntilCalm = requests > 1 ? CALM_TICKS : ticksUntilCalm - 1;
        }
        if (maxBytes > largestBytes / 2) {
            largestBytes = Math.max(largestBytes, maxBytes);
            largestNumber = sent;
        }
        if (sent == settled) {
            largestBytes = 0;
            return Action.NONE;
        }
        if (!isLate && sent != sentAtFirstTick && stalledTicks >= IDLE_TICKS_BEFORE_REQUEST) {
            stalledTicks = 0; // The previous message was not checked, and this one gets its own wait.
        }
        if (stalledTicks++ == 0) {
            sentAtFirstTick = sent;
            loneMessages++;
        }
        isLate = isLate || isOverdue(sent, budget);
        if (!isLate || (requests == 0 && !budget.canRequest())) {
            return Action.NONE;
        }
        if (requests == 0) {
            requests++;
            return Action.REQUEST;
        }
        return repeatOrReplace(sent, budget);
    }

    private boolean isOverdue(int sent, CheckBudget budget) {
        if (sent != sentAtFirstTick) {
            return stalledTicks >= TICKS_BEFORE_REQUEST;
        }
        return stalledTicks >= IDLE_TICKS_BEFORE_REQUEST
                && (loneMessages >= MAX_LONE_MESSAGES || budget.tryCheckIdle());
    }

    private Action repeatOrReplace(int sent, CheckBudget budget) {
        long limit = usualRequests
                + (isConnecting || ticksUntilCalm > 0 ? PATIENT_REQUESTS : 0)
                + (wereNodesReady ? 0 : budget.patienceTicks())
                + largestBytes / MIN_BYTES_PER_TICK;
        boolean doesTickCount = isControl || wereNodesReady;
        if (doesTickCount && requests >= limit && budget.tryReplace()) {
            ticksUntilCalm = CALM_TICKS;
            restartWait(sent);
            return Action.REPLACE;
        }
        // Leases depend on the control connection, and all of them can die together.
        if (!isControl && budget.isSlow() && stalledTicks % CheckBudget.SLOWDOWN != 0) {
            return Action.NONE;
        }
        if (doesTickCount) {
            requests++;
        }
        return Action.REQUEST_ON_BOTH;
    }

    private void restartWait(int settledNumber) {
        settled = settledNumber;
        stalledTicks = 0;
        loneMessages = 0;
        isLate = false;
        requests = 0;
        if (settled - largestNumber >= 0) {
            largestBytes = 0;
        }
    }
}
