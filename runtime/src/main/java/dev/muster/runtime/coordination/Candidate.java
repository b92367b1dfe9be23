package dev.muster.runtime.coordination;

import dev.muster.membership.wire.Pure;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A member that could lead, by the uid of its run, and its release. */
@Pure
record Candidate(long node, String release) {
    /**
     * Who is to lead next: the oldest of the newest release, which is that of the youngest member. A rollout will not restart that one again.
     *
     * @param members the oldest first
     */
    static Comparator<Claim> order(List<Candidate> members) {
        String newest = members.isEmpty() ? "" : members.get(members.size() - 1).release();
        Map<Long, Integer> ranks = new HashMap<>();
        for (Candidate member : members) {
            ranks.put(member.node(), ranks.size() + (member.release().equals(newest) ? 0 : members.size()));
        }
        return Comparator.comparing(claim -> ranks.getOrDefault(claim.node(), Integer.MAX_VALUE));
    }
}
