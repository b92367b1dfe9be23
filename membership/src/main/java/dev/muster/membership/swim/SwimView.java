package dev.muster.membership.swim;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.MembershipHealth;
import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth;
import dev.muster.membership.swim.SwimOutput.Link;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * What SWIM holds, for other threads: written by {@link SwimActor} alone, read by anyone without waiting. Who is where
 * and how it stands is as new as the actor's last step; levels and counters are put in now and then.
 */
public final class SwimView {
    /**
     * How the run that listens at an address now stands.
     *
     * @param memberState what is believed of it; its status is not final
     * @param link whether it is reached without help
     */
    record PeerState(MemberState memberState, Link link) {}

    private final ConcurrentMap<ContactPoint, PeerState> peerStates = new ConcurrentHashMap<>();
    private final Set<NodeId> downedNodes = ConcurrentHashMap.newKeySet();
    private volatile boolean isIsolated;
    private volatile MembershipHealth health = MembershipHealth.UNKNOWN;
    private volatile SortedMap<String, Long> counts = Collections.emptySortedMap();

    /** How the present run at {@code address} stands; empty when SWIM knows none. */
    Optional<PeerState> findByAddress(ContactPoint address) {
        return Optional.ofNullable(peerStates.get(address));
    }

    /** {@code node} is being downed and can act no more. */
    void markDowned(NodeId node) {
        downedNodes.add(node);
    }

    /** Whether {@code node} is being downed. */
    public boolean isDowned(NodeId node) {
        return downedNodes.contains(node);
    }

    /** {@code node} has ended. */
    void unmarkDowned(NodeId node) {
        downedNodes.remove(node);
    }

    /** Whether this node hears nobody. */
    boolean isIsolated() {
        return isIsolated;
    }

    /** The last levels. */
    MembershipHealth health() {
        return health;
    }

    /** The last counters, by name. */
    SortedMap<String, Long> counts() {
        return counts;
    }

    /** All that is known now, by address. */
    Map<ContactPoint, PeerState> peerStates() {
        return Collections.unmodifiableMap(peerStates);
    }

    /** What is believed of the present run at {@code address}; empty when there is none. */
    public void updateMember(ContactPoint address, Optional<MemberState> newState) {
        PeerState current = peerStates.get(address);
        if (newState.isEmpty()) {
            peerStates.remove(address);
        } else {
            MemberState memberState = newState.get();
            Link link = current != null && current.memberState().node().equals(memberState.node())
                    ? current.link()
                    : Link.UP;
            peerStates.put(address, new PeerState(memberState, link));
        }
    }

    /** Follows a changed link. */
    public void updateLink(NodeId peer, Link link) {
        peerStates.computeIfPresent(
                peer.contactPoint(),
                (address, current) -> current.memberState().node().equals(peer)
                        ? new PeerState(current.memberState(), link)
                        : current);
    }

    /** Follows whether this node hears anyone. */
    public void updateIsolation(Isolation isolation) {
        isIsolated = isolation == Isolation.ISOLATED;
    }

    /** Puts in levels and counters. */
    void publish(MembershipHealth newHealth, SortedMap<String, Long> newCounts) {
        health = newHealth;
        counts = newCounts;
    }

    /** SWIM has ended: nothing is known from now on; the counters stay. */
    void clear() {
        peerStates.clear();
        isIsolated = false;
        health = MembershipHealth.UNKNOWN;
    }

    /** The verdict as the API names it; a final status has none. */
    static Optional<PeerHealth.Liveness> toLiveness(Status status) {
        return switch (status) {
            case ALIVE -> Optional.of(PeerHealth.Liveness.ALIVE);
            case SUSPECT -> Optional.of(PeerHealth.Liveness.SUSPECT);
            case UNREACHABLE -> Optional.of(PeerHealth.Liveness.UNREACHABLE);
            case LEFT, REMOVED -> Optional.empty();
        };
    }
}
