package dev.muster.membership.pekko;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Chooses the recipients of Pekko's gossip in a large cluster, so that a change travels through the leader.
 *
 * <p>Pekko's random gossip needs a logarithmic number of rounds to spread a change, and as many again until the leader
 * learns that all have seen it. Here the member that made the change sends it to the leader. The leader sends it to
 * each member, whose reply shows that it has seen it, and finally sends the complete set of those who have. A version
 * therefore costs a member three messages, and changes between two ticks share them.
 *
 * <p>Nothing is repeated, because Pekko's own gossip continues at its slow rate and repairs a loss. Not thread safe.
 *
 * @param <A> the address of a member
 */
final class GossipStar<A> {
    /** Bounds the time for which the leader's daemon is busy serializing. */
    static final int MAX_SENDS_PER_TICK = 64;

    private final A self;
    private final Set<A> sent = new HashSet<>();
    private final Set<A> sentCompleteSet = new HashSet<>();
    private Set<A> seenBy = Set.of();

    GossipStar(A self) {
        this.self = self;
    }

    /** Records that the members or their reachability have changed. */
    void onNewVersion() {
        sent.clear();
        sentCompleteSet.clear();
    }

    /** The set only grows within one version, so a smaller one shows a new version, such as a merge. */
    void onSeenChanged(Set<A> current) {
        if (!current.containsAll(seenBy)) {
            onNewVersion();
        }
        seenBy = current;
    }

    /** Returns the members that get the current gossip now, out of the other members that can answer. */
    List<A> takeRecipients(A leader, Collection<A> others) {
        if (!leader.equals(self)) {
            return !seenBy.contains(leader) && sent.add(leader) ? List.of(leader) : List.of();
        }
        boolean haveAllSeen = seenBy.containsAll(others);
        Set<A> served = haveAllSeen ? sentCompleteSet : sent;
        List<A> recipients = others.stream()
                .filter(member -> !served.contains(member) && (haveAllSeen || !seenBy.contains(member)))
                .limit(MAX_SENDS_PER_TICK)
                .toList();
        served.addAll(recipients);
        return recipients;
    }
}
