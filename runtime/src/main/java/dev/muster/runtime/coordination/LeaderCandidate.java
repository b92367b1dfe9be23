package dev.muster.runtime.coordination;

import dev.muster.membership.wire.Pure;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A member that could lead, by the uid of its run, and its release. */
@Pure
record LeaderCandidate(long nodeUid, String release) {
    /**
     * Who is to lead next: the oldest of the newest release, which is that of the youngest member. A rollout will not restart that one again.
     *
     * @param membersOldestFirst the oldest first
     */
    static Comparator<LockClaim> successionOrder(List<LeaderCandidate> membersOldestFirst) {
        String newestRelease = membersOldestFirst.isEmpty()
                ? ""
                : membersOldestFirst.get(membersOldestFirst.size() - 1).release();
        Map<Long, Integer> ranks = new HashMap<>();
        for (LeaderCandidate member : membersOldestFirst) {
            ranks.put(
                    member.nodeUid(),
                    ranks.size() + (member.release().equals(newestRelease) ? 0 : membersOldestFirst.size()));
        }
        return Comparator.comparing(claim -> ranks.getOrDefault(claim.node(), Integer.MAX_VALUE));
    }
}
