package dev.muster.membership.legacy;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;

/**
 * The list of former members in a cluster record of a release up to bd94942b2, which holds two flags as entries with the
 * host {@code 0.0.0.0}.
 *
 * <ul>
 *   <li>Port 1: all voters answer challenges. The uid is a checksum of the voters, so the flag is void if a release that
 *       ignores it has changed them.
 *   <li>Port 2: the record is challenged. The uid is that of the challenger.
 * </ul>
 *
 * <p>This form is still written, but only back into a record of such a release. Its cluster may be running, and answers
 * no other challenge.
 *
 * @param challenger the uid of the challenger, or {@link NodeId#ANY_RUN} if there is no challenge
 */
@Pure
public record RecordMarks(List<NodeId> formerMembers, boolean isAnswering, long challenger) {
    private static final String HOST = "0.0.0.0";
    private static final int ANSWERING_PORT = 1;
    private static final int CHALLENGE_PORT = 2;
    private static final long CHECKSUM_MULTIPLIER = 0x9E3779B97F4A7C15L;

    public static RecordMarks parse(SortedSet<NodeId> voters, List<NodeId> entries) {
        return new RecordMarks(
                entries.stream().filter(entry -> !isMark(entry)).toList(),
                !voters.isEmpty() && entries.contains(answeringMark(voters)),
                entries.stream()
                        .filter(entry -> isMark(entry) && entry.port() == CHALLENGE_PORT)
                        .mapToLong(NodeId::uid)
                        .findFirst()
                        .orElse(NodeId.ANY_RUN));
    }

    public List<NodeId> toEntries(SortedSet<NodeId> voters) {
        List<NodeId> entries = new ArrayList<>(formerMembers);
        if (isAnswering && !voters.isEmpty()) {
            entries.add(answeringMark(voters));
        }
        if (challenger != NodeId.ANY_RUN) {
            entries.add(new NodeId(HOST, CHALLENGE_PORT, challenger));
        }
        return entries;
    }

    private static boolean isMark(NodeId node) {
        return node.port() <= CHALLENGE_PORT && node.host().equals(HOST);
    }

    private static NodeId answeringMark(SortedSet<NodeId> voters) {
        long checksum = 0;
        for (NodeId voter : voters) {
            checksum = (checksum + voter.uid()) * CHECKSUM_MULTIPLIER;
        }
        return new NodeId(HOST, ANSWERING_PORT, checksum);
    }
}
