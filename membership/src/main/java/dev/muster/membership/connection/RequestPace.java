package dev.muster.membership.connection;

import dev.muster.membership.connection.ConnectionProgress.Action;
import dev.muster.membership.wire.Pure;

/**
 * Decides which requests for acknowledgments a peer gets in a tick, so that a late peer gets no more than a prompt one. A
 * working connection delivers the first request, so the next one waits for an answer, for a change on the control
 * connection, or for a slow timer. Not thread safe.
 */
@Pure
public final class RequestPace {
    private static final int TICKS_BEFORE_REPEAT = 8;

    private Action lastControlAction = Action.NONE;
    private int ticksUntilRepeat;
    private long lastRequestTick;

    /** The connections on which to send a request. */
    public record Requests(boolean isOnControl, boolean isOnMessages) {
        private static final Requests NONE = new Requests(false, false);
    }

    /** Returns the budget's tick of the latest request. Peers take turns if they are checked in this order. */
    public long lastRequestTick() {
        return lastRequestTick;
    }

    /** Notes that the control connection is being opened again, so that the previous request may have been lost. */
    public void onConnecting() {
        ticksUntilRepeat = 0;
    }

    /**
     * Advances by one tick, given the actions of the two connections.
     *
     * @param hasAnswered whether the peer has answered a request since the previous tick
     */
    public Requests tick(Action control, Action messages, boolean hasAnswered, CheckBudget budget) {
        boolean hasChanged = hasAnswered || control != lastControlAction || messages == Action.REQUEST;
        lastControlAction = control;
        ticksUntilRepeat = hasChanged ? 0 : Math.max(0, ticksUntilRepeat - 1);
        boolean isOnBoth = control == Action.REQUEST_ON_BOTH || messages == Action.REQUEST_ON_BOTH;
        Requests due = new Requests(isOnBoth || control == Action.REQUEST, isOnBoth || messages == Action.REQUEST);
        if (due.equals(Requests.NONE) || ticksUntilRepeat > 0 || !budget.tryRequest()) {
            return Requests.NONE;
        }
        ticksUntilRepeat = isOnBoth ? TICKS_BEFORE_REPEAT : 0;
        lastRequestTick = budget.tick();
        return due;
    }
}
