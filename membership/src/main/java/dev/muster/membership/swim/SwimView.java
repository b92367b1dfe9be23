package dev.muster.membership.swim;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.MembershipHealth;
import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth;
import dev.muster.membership.pekko.PeerCondition;
import dev.muster.membership.swim.SwimOutput.Link;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Consumer;

/**
 * Publishes SWIM's state to other threads, which can read it without blocking. {@link SwimActor} writes everything
 * except the downed markers. Peer states are updated after every input, whereas health and counters are periodic
 * snapshots.
 */
public final class SwimView {
    /**
     * The state of the node that currently listens at an address.
     *
     * @param memberState its member state, whose status is never final
     * @param link the state of the direct link to it
     */
    record PeerState(MemberState memberState, Link link) {}

    private final ConcurrentMap<ContactPoint, PeerState> peerStates = new ConcurrentHashMap<>();
    private final Set<NodeId> downedNodes = ConcurrentHashMap.newKeySet();
    final ProbeLog probeLog = new ProbeLog();
    volatile double suspicionThreshold;
    volatile Consumer<NodeId> earlierReleaseListener = node -> {};
    private volatile boolean isIsolated;
    private volatile Runnable changeListener = () -> {};
    private volatile MembershipHealth health = MembershipHealth.UNKNOWN;
    private volatile SortedMap<String, Long> counts = Collections.emptySortedMap();

    /** Returns the state of the node at {@code address}, or empty if the member table has none. */
    Optional<PeerState> findByAddress(ContactPoint address) {
        return Optional.ofNullable(peerStates.get(address));
    }

    /** Returns whether {@code node} is alive, is not being downed, and answers this node directly. */
    public boolean isHealthy(NodeId node) {
        PeerState state = peerStates.get(node.contactPoint());
        return state != null
                && state.memberState().node().equals(node)
                && state.memberState().status() == Status.ALIVE
                && state.link() == Link.UP
                && !isIsolated
                && !isDowned(node);
    }

    PeerCondition conditionOf(NodeId node) {
        if (isHealthy(node)) {
            return PeerCondition.HEALTHY;
        }
        if (isDowned(node)) {
            return PeerCondition.FAILED;
        }
        PeerState state = peerStates.get(node.contactPoint());
        if (state == null || isIsolated) {
            return PeerCondition.UNCERTAIN;
        }
        MemberState member = state.memberState();
        if (!member.node().equals(node) || member.status() == Status.UNREACHABLE) {
            return PeerCondition.FAILED;
        }
        return member.status() == Status.ALIVE ? PeerCondition.LINK_DOWN : PeerCondition.UNCERTAIN;
    }

    /** Sets the listener for anything that may change a peer's reachability. Any thread may call it. */
    public void setChangeListener(Runnable listener) {
        changeListener = listener;
    }

    void notifyChange() {
        changeListener.run();
    }

    /** Records that {@code node} is being downed and can no longer act. */
    void markDowned(NodeId node) {
        downedNodes.add(node);
        notifyChange();
    }

    public boolean isDowned(NodeId node) {
        return downedNodes.contains(node);
    }

    /** Removes the downed marker once the cluster has removed {@code node}. */
    void unmarkDowned(NodeId node) {
        downedNodes.remove(node);
    }

    boolean isIsolated() {
        return isIsolated;
    }

    /** Returns the latest health snapshot. */
    MembershipHealth health() {
        return health;
    }

    /** Returns the latest counter snapshot, keyed by metric name. */
    SortedMap<String, Long> counts() {
        return counts;
    }

    /** Returns an unmodifiable live view of all peer states. */
    Map<ContactPoint, PeerState> peerStates() {
        return Collections.unmodifiableMap(peerStates);
    }

    /**
     * Sets the member state for {@code address}, or removes it if {@code newState} is empty. The link state is kept
     * unless the uid has changed.
     */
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
        notifyChange();
    }

    /** Sets the link state, unless a different node is now at the peer's address. */
    public void updateLink(NodeId peer, Link link) {
        peerStates.computeIfPresent(
                peer.contactPoint(),
                (address, current) -> current.memberState().node().equals(peer)
                        ? new PeerState(current.memberState(), link)
                        : current);
        notifyChange();
    }

    public void updateIsolation(Isolation isolation) {
        isIsolated = isolation == Isolation.ISOLATED;
        notifyChange();
    }

    /** Replaces the health and counter snapshots. */
    void publish(MembershipHealth newHealth, SortedMap<String, Long> newCounts) {
        health = newHealth;
        counts = newCounts;
    }

    /** Clears the view after the SWIM actor has stopped. The counters and downed markers are kept. */
    void clear() {
        peerStates.clear();
        isIsolated = false;
        health = MembershipHealth.UNKNOWN;
    }

    /** Converts a status to the liveness of the public API, or returns empty for a final status. */
    static Optional<PeerHealth.Liveness> toLiveness(Status status) {
        return switch (status) {
            case ALIVE -> Optional.of(PeerHealth.Liveness.ALIVE);
            case SUSPECT -> Optional.of(PeerHealth.Liveness.SUSPECT);
            case UNREACHABLE -> Optional.of(PeerHealth.Liveness.UNREACHABLE);
            case LEFT, REMOVED -> Optional.empty();
        };
    }
}
