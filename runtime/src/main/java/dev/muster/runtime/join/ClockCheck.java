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
 * Compares a joining node's wall clock with those of the members. It takes most of them to refuse the node, so that one
 * member whose clock has jumped keeps nobody out. Thread safe.
 */
public final class ClockCheck {
    private static final String NAME = "clock-difference";

    /** Half of the time by which an idempotency key may be ahead of its entity's clock. */
    private static final Duration MAX_DIFFERENCE = Duration.ofSeconds(30);

    /** How far this node's clock is at least ahead of each other's, in milliseconds. */
    private final Map<ContactPoint, Long> leads = new ConcurrentHashMap<>();

    /** Records the clock of a node that has responded between two readings of this node's. */
    void onResponse(ContactPoint node, long sentMillis, long remoteMillis, long receivedMillis) {
        leads.put(node, Math.max(0, sentMillis - remoteMillis) + Math.min(0, receivedMillis - remoteMillis));
    }

    /** Applies the limit of the join to a running node, whose clock is this far ahead of its store's. */
    public static Optional<Risk> findRiskOfDrift(Duration lead) {
        return lead.abs().compareTo(MAX_DIFFERENCE) <= 0
                ? Optional.empty()
                : Optional.of(new Risk(
                        NAME,
                        "the clock of this node is " + lead.abs().toSeconds() + " s "
                                + (lead.isNegative() ? "behind" : "ahead of")
                                + " that of the store, and its reminders are off by as much; check NTP"));
    }

    Optional<Risk> findRisk(Collection<NodeId> members) {
        List<Long> known = members.stream()
                .map(member -> leads.get(member.contactPoint()))
                .filter(Objects::nonNull)
                .sorted()
                .toList();
        List<Long> far = known.stream()
                .filter(lead -> Math.abs(lead) > MAX_DIFFERENCE.toMillis())
                .toList();
        if (far.size() * 2 <= known.size()) {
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
