package dev.muster.runtime.join;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.risk.Risk;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Compares a node's wall clock with those of the members. It takes most of them to refuse the node, so that one
 * member whose clock has jumped keeps nobody out. Thread safe.
 */
final class ClockCheck {
    private static final String NAME = "clock-difference";

    /** Half of the time by which an idempotency key may be ahead of its entity's clock. */
    private static final Duration MAX_DIFFERENCE = Duration.ofSeconds(30);

    /** How far this node's clock is at least ahead of each other's, in milliseconds. */
    private final Map<ContactPoint, Long> leads = new ConcurrentHashMap<>();

    /** Records the clock of a node that has responded between two readings of this node's. */
    void onResponse(ContactPoint node, long sentMillis, long remoteMillis, long receivedMillis) {
        leads.put(node, Math.max(0, sentMillis - remoteMillis) + Math.min(0, receivedMillis - remoteMillis));
    }

    int answerCount() {
        return leads.size();
    }

    Optional<Risk> findRisk(Collection<NodeId> members) {
        return findRisk(members, 0);
    }

    /** A member's own clock counts too, so that two wrong clocks among four do not outvote the right ones. */
    Optional<Risk> findRiskOfMember(Collection<NodeId> others) {
        return findRisk(others, 1);
    }

    private Optional<Risk> findRisk(Collection<NodeId> members, int ownVotes) {
        List<Long> known = members.stream()
                .map(member -> leads.get(member.contactPoint()))
                .filter(Objects::nonNull)
                .sorted()
                .toList();
        List<Long> far = known.stream()
                .filter(lead -> Math.abs(lead) > MAX_DIFFERENCE.toMillis())
                .toList();
        if (far.size() * 2 <= known.size() + ownVotes) {
            return Optional.empty();
        }
        long lead = far.get(far.size() / 2);
        return Optional.of(new Risk(
                NAME,
                "the clock of this node is " + Math.abs(lead) / 1000 + " s " + (lead > 0 ? "ahead of" : "behind")
                        + " that of " + far.size() + " of the " + known.size() + " members that it has asked, so data"
                        + " could expire early; synchronize the clocks to within " + MAX_DIFFERENCE.toSeconds()
                        + " s"));
    }
}
