package dev.muster.membership.connection;

import dev.muster.membership.connection.ConnectionProgress.Action;
import dev.muster.membership.wire.Pure;
import java.time.Duration;

/**
 * Decides which requests for acknowledgments a peer gets in a tick: at most one per connection, and few once it has been
 * silent for a lease period. Until then, they reopen a connection in time to keep the lease. Afterward the peer is
 * probably dead, and the node's {@link CheckBudget} is better spent on others. Not thread safe.
 */
@Pure
public final class RequestPace {
    private static final int TICKS_PER_REQUEST_IF_SILENT = 4;

    private final long ticksPerLease;
    private long unheardRequests;
    private long lastRequestTick;

    /** The connections on which to send a request. */
    public record Requests(boolean isOnControl, boolean isOnMessages) {
        private static final Requests NONE = new Requests(false, false);
    }

    public RequestPace(Duration lease) {
        this.ticksPerLease = lease.dividedBy(ConnectionProgress.TICK);
    }

    /** Returns the budget's tick of the latest request. Peers take turns if they are checked in this order. */
    public long lastRequestTick() {
        return lastRequestTick;
    }

    /**
     * Advances by one tick, given the actions of the two connections.
     *
     * @param wasHeard whether any message of the peer has arrived since the previous tick
     */
    public Requests tick(Action control, Action messages, boolean wasHeard, CheckBudget budget) {
        if (wasHeard) {
            unheardRequests = 0;
        }
        boolean isOnBoth = control == Action.REQUEST_ON_BOTH || messages == Action.REQUEST_ON_BOTH;
        Requests due = new Requests(isOnBoth || control == Action.REQUEST, isOnBoth || messages == Action.REQUEST);
        if (!due.isOnControl && !due.isOnMessages) {
            return due;
        }
        unheardRequests++;
        boolean isTurn = unheardRequests <= ticksPerLease || unheardRequests % TICKS_PER_REQUEST_IF_SILENT == 0;
        if (!isTurn || !budget.tryRequest()) {
            return Requests.NONE;
        }
        lastRequestTick = budget.tick();
        return due;
    }
}
