package dev.muster.membership.pekko;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Chooses the recipients of Pekko's gossip in a large cluster, so that a change travels through the leader.
 *
 * <p>Pekko's random gossip needs a logarithmic number of rounds to spread a change, and as many again until the leader
 * learns that all have seen it. Here the member that made the change sends it to the leader. The leader sends it to
 * each member, whose reply shows that it has seen it, and finally sends the complete set of those who have. A version
 * therefore costs a member three messages, and changes between two ticks share them.
 *
 * <p>Each recipient reacts to a change with work of its own, so the leader has only a few unanswered messages at a time.
 * A slow cluster thus learns of a change slowly, instead of all at once. Nothing is repeated, because Pekko's own gossip
 * continues at its slow rate and repairs a loss. Not thread safe.
 *
 * @param <A> the address of a member
 */
final class GossipStar<A> {
    static final int MAX_UNANSWERED = 6;

    /** After this many ticks, a silent member no longer holds up the others. */
    static final int TICKS_TO_ANSWER = 5;

    /** The complete set gets no answer, so it is spread over this many ticks. */
    static final int TICKS_FOR_COMPLETE_SET = 10;

    private final A self;
    private final Set<A> sent = new HashSet<>();
    private final Set<A> sentCompleteSet = new HashSet<>();

    /** The ticks that each member has left to answer. One that answers an older version gets the new one from Pekko. */
    private final Map<A, Integer> unanswered = new HashMap<>();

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
        unanswered.keySet().removeAll(current);
    }

    /** Advances by one tick, and returns the members that get the current gossip now, out of those that can answer. */
    List<A> tick(A leader, Collection<A> others) {
        unanswered.replaceAll((member, ticks) -> ticks - 1);
        unanswered.values().removeIf(ticks -> ticks == 0);
        if (!leader.equals(self)) {
            return !seenBy.contains(leader) && sent.add(leader) ? List.of(leader) : List.of();
        }
        if (!seenBy.containsAll(others)) {
            return takeNextRecipients(others);
        }
        List<A> recipients = others.stream()
                .filter(member -> !sentCompleteSet.contains(member))
                .limit(Math.max(MAX_UNANSWERED, others.size() / TICKS_FOR_COMPLETE_SET + 1))
                .toList();
        sentCompleteSet.addAll(recipients);
        return recipients;
    }

    /** Returns the members to which the leader can send the current gossip, now that others have answered. */
    List<A> takeNextRecipients(Collection<A> others) {
        List<A> recipients = others.stream()
                .filter(member -> !seenBy.contains(member) && !sent.contains(member) && !unanswered.containsKey(member))
                .limit(MAX_UNANSWERED - unanswered.size())
                .toList();
        sent.addAll(recipients);
        recipients.forEach(member -> unanswered.put(member, TICKS_TO_ANSWER));
        return recipients;
    }
}
