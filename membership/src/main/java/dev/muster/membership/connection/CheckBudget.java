package dev.muster.membership.connection;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Queue;

/**
 * Limits the acknowledgment requests and the replacements of all connections of a node in each
 * {@linkplain ConnectionProgress#TICK tick}.
 *
 * <p>If most peers are late, the cause is probably this node, and checking its connections would slow it further. It then
 * gives each message connection four times as many ticks, and has a quarter of the budget. This follows the local health of
 * Lifeguard (Dadgar, Phillips and Currey, 2018), but needs no counter, because all peers are observed at once. The node
 * never stops replacing, because a firewall can also drop all its connections together.
 *
 * <p>A node of a large cluster whose own timers run late also uses only one tick in eight. Opening a connection costs far
 * more than a message, so replacing merely slow ones would keep the node overloaded.
 *
 * <p>The budget also collects the recent round trips of requests on all control connections, because slowness is usually
 * shared, and a single connection has too few. Their median ignores the pause of one peer.
 *
 * <p>Not thread safe.
 */
@Pure
public final class CheckBudget {
    static final int SLOWDOWN = 4;
    static final int STARVED_SLOWDOWN = 8;

    private static final int REQUESTED_PEERS_PER_TICK = 8;
    private static final int REPLACEMENTS_PER_TICK = 4;
    private static final int TICKS_PER_IDLE_CHECK = 40;
    /** Fewer late peers cost little, and prove little about this node. */
    private static final int MIN_LATE_PEERS = 5;

    private static final int MIN_PEERS_WHEN_STARVED = 8;

    private static final int ROUND_TRIP_SAMPLES = 5;
    private static final int ROUND_TRIP_LIFE_TICKS = 40;
    private static final int ROUND_TRIPS_OF_PATIENCE = 3;
    private static final int MAX_PATIENCE_TICKS = 24;

    private record RoundTrip(long endTick, int ticks) {}

    private final Queue<RoundTrip> roundTrips = new ArrayDeque<>();
    private long tick;
    private boolean isStarved;
    private long nextIdleCheckTick;
    private boolean isSlow;
    private int requestedPeersLeft;
    private int replacementsLeft;

    /** Begins a tick, given how many of the checked peers have an overdue acknowledgment, and whether timers run late. */
    public void startTick(long latePeers, long peers, boolean isOverloaded) {
        tick++;
        roundTrips.removeIf(roundTrip -> tick - roundTrip.endTick() >= ROUND_TRIP_LIFE_TICKS);
        isStarved = isOverloaded && peers >= MIN_PEERS_WHEN_STARVED;
        isSlow = isStarved || (latePeers >= MIN_LATE_PEERS && 2 * latePeers > peers);
        int divisor = isSlow ? SLOWDOWN : 1;
        requestedPeersLeft = REQUESTED_PEERS_PER_TICK / divisor;
        replacementsLeft = REPLACEMENTS_PER_TICK / divisor;
    }

    long tick() {
        return tick;
    }

    /** Returns whether this node considers itself the cause of the late acknowledgments. */
    boolean isSlow() {
        return isSlow;
    }

    /** Returns whether the connections are left alone in this tick, because this node lacks the CPU time to use them. */
    public boolean skipsTick() {
        return isStarved && tick % STARVED_SLOWDOWN != 0;
    }

    /** Records the ticks from a first request to the acknowledgment, on a connection that was not replaced. */
    void recordRoundTrip(int ticks) {
        roundTrips.add(new RoundTrip(tick, ticks));
        if (roundTrips.size() > ROUND_TRIP_SAMPLES) {
            roundTrips.remove();
        }
    }

    /** Returns the further ticks that a silent peer gets. They are 0 while requests are answered within a tick. */
    int patienceTicks() {
        int median = roundTrips.stream()
                .map(RoundTrip::ticks)
                .sorted(Comparator.reverseOrder())
                .skip(ROUND_TRIP_SAMPLES / 2)
                .findFirst()
                .orElse(1);
        return Math.min(MAX_PATIENCE_TICKS, ROUND_TRIPS_OF_PATIENCE * (median - 1));
    }

    boolean canRequest() {
        return requestedPeersLeft > 0;
    }

    /** Takes the permit to send requests to one peer, if there is one. */
    boolean tryRequest() {
        return requestedPeersLeft-- > 0;
    }

    boolean tryReplace() {
        return replacementsLeft-- > 0;
    }

    /** Takes the permit to check a connection on which no sender is waiting, if there is one. */
    boolean tryCheckIdle() {
        if (isSlow || !canRequest() || tick < nextIdleCheckTick) {
            return false;
        }
        nextIdleCheckTick = tick + TICKS_PER_IDLE_CHECK;
        return true;
    }
}
