package dev.muster.runtime.coordination;

import dev.muster.membership.wire.Pure;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A member that could become the leader, identified by its node uid, and the release that it runs. */
@Pure
record LeaderCandidate(long nodeUid, String release) {
    /**
     * Returns the order in which waiting candidates become the leader: those on the newest release first, and among
     * them the oldest member first. A rolling release will not restart that member again. The newest release is the one
     * that the youngest member runs.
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
