package dev.muster.membership.connection;

import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * Decides when a node's attempts to connect may start. Artery makes an attempt for each queued message, so without a
 * limit, every protocol that keeps sending to a dead member would add to a storm of attempts.
 *
 * <p>After a peer was last heard, one attempt for each of its two connections starts at once. Further attempts are held,
 * and the node starts one of them per {@linkplain ConnectionProgress#TICK tick}, however many peers are silent. A peer
 * has priority during its first lease period, in which a new connection can still save a lease. Afterward it gets at
 * most one attempt per second.
 *
 * <p>In a large cluster, no lease depends on a few peers, and every member would repeat the same attempts. The pause
 * between the attempts to a peer then doubles. A peer that is alive but cut off finds most of its own peers silent, so it
 * keeps the full rate.
 *
 * <p>The attempts of a peer that is heard again start at once. Each such peer also earns the node two attempts to other
 * peers, so that after a network outage, the number of restored connections grows exponentially.
 *
 * <p>Not thread safe.
 *
 * @param <P> the address of a peer
 * @param <A> an attempt
 */
@Pure
public final class ReconnectBudget<P, A> {
    private static final int FREE_ATTEMPTS = 2;
    private static final int ATTEMPTS_PER_TICK = 1;
    private static final int ATTEMPTS_PER_RETURNED_PEER = 2;
    private static final int TICKS_PER_ATTEMPT_AFTER_LEASE = 4;
    private static final int MIN_PEERS_FOR_BACKOFF = 8;
    private static final int MAX_BACKOFF_TICKS = 16;
    /** A peer has at most three streams, so any further attempt replaces one whose stream has stopped. */
    private static final int MAX_HELD_ATTEMPTS = 3;
    /** A peer without an attempt for this long is forgotten. That is longer than Artery's connection timeout. */
    private static final int IDLE_TICKS = 120;

    private final long ticksPerLease;
    private final Map<P, SilentPeer> silentPeers = new LinkedHashMap<>();
    private long tick;
    private boolean areFewPeersSilent;
    private int allowance = ATTEMPTS_PER_TICK;

    /** A peer that has not been heard since an attempt to connect to it. */
    private final class SilentPeer {
        final long firstTick = tick;
        final Queue<A> held = new ArrayDeque<>();
        long lastStartTick = tick;
        long attempts;
        int backoffTicks = 1;

        boolean isLeaseOver() {
            return tick - firstTick >= ticksPerLease;
        }

        boolean isDue() {
            int pauseTicks = Math.max(backoffTicks, isLeaseOver() ? TICKS_PER_ATTEMPT_AFTER_LEASE : 1);
            return !held.isEmpty() && tick - lastStartTick >= pauseTicks;
        }

        A startOldest() {
            lastStartTick = tick;
            if (areFewPeersSilent && attempts > FREE_ATTEMPTS) {
                backoffTicks = Math.min(2 * backoffTicks, MAX_BACKOFF_TICKS);
            }
            return held.remove();
        }
    }

    public ReconnectBudget(Duration lease) {
        this.ticksPerLease = lease.dividedBy(ConnectionProgress.TICK);
    }

    /** Adds an attempt, and returns those that start now. */
    public List<A> onAttempt(P address, A attempt) {
        SilentPeer peer = silentPeers.computeIfAbsent(address, first -> new SilentPeer());
        peer.held.add(attempt);
        boolean isFree = ++peer.attempts <= FREE_ATTEMPTS;
        return isFree || peer.held.size() > MAX_HELD_ATTEMPTS ? List.of(peer.startOldest()) : startDueAttempts();
    }

    /** Notes that a message of the peer has arrived, and returns the attempts that start now. */
    public List<A> onHeard(P address) {
        SilentPeer peer = silentPeers.remove(address);
        if (peer == null || peer.attempts <= FREE_ATTEMPTS) {
            return List.of();
        }
        allowance += ATTEMPTS_PER_RETURNED_PEER;
        List<A> started = new ArrayList<>(peer.held);
        started.addAll(startDueAttempts());
        return started;
    }

    /** Advances by one tick, given the number of all peers, and returns the attempts that start now. */
    public List<A> tick(int peerCount) {
        tick++;
        allowance = ATTEMPTS_PER_TICK;
        silentPeers.values().removeIf(peer -> peer.held.isEmpty() && tick - peer.lastStartTick >= IDLE_TICKS);
        areFewPeersSilent = peerCount >= MIN_PEERS_FOR_BACKOFF && 3 * silentPeers.size() < peerCount;
        if (!areFewPeersSilent) {
            silentPeers.values().forEach(peer -> peer.backoffTicks = 1);
        }
        return startDueAttempts();
    }

    /** Returns whether an attempt to connect to the peer is waiting for its turn. */
    public boolean isHolding(P address) {
        SilentPeer peer = silentPeers.get(address);
        return peer != null && !peer.held.isEmpty();
    }

    /** Forgets all peers, and returns the attempts that were held. */
    public List<A> releaseAll() {
        List<A> started = new ArrayList<>();
        silentPeers.values().forEach(peer -> started.addAll(peer.held));
        silentPeers.clear();
        return started;
    }

    private List<A> startDueAttempts() {
        if (silentPeers.isEmpty()) {
            return List.of();
        }
        List<SilentPeer> due = silentPeers.values().stream()
                .filter(SilentPeer::isDue)
                .sorted(Comparator.comparing(SilentPeer::isLeaseOver).thenComparingLong(peer -> peer.lastStartTick))
                .limit(allowance)
                .toList();
        allowance -= due.size();
        List<A> started = new ArrayList<>();
        due.forEach(peer -> started.add(peer.startOldest()));
        return started;
    }
}
