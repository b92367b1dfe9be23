package dev.muster.membership.record;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads and writes the two flags of a cluster record. Each is an entry of {@link ClusterRecord#out()} with the host
 * {@code 0.0.0.0} and the port 1 or 2, so every store and every release carries it along like a former member.
 *
 * <ul>
 *   <li>Port 1: all voters answer challenges. The uid is a checksum of the voters, so the flag becomes void when a
 *       release that ignores it changes them.
 *   <li>Port 2: the record is challenged. The uid is that of the challenger.
 * </ul>
 */
public final class RecordMarks {
    private static final String HOST = "0.0.0.0";
    private static final int ANSWERING_PORT = 1;
    private static final int CHALLENGE_PORT = 2;
    private static final long CHECKSUM_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private RecordMarks() {}

    /** Returns whether every voter runs a release that answers challenges. */
    public static boolean isAnswering(ClusterRecord record) {
        return !record.voters().isEmpty() && record.out().contains(answeringMark(record));
    }

    public static boolean isChallenged(ClusterRecord record) {
        return record.out().stream().anyMatch(node -> isMark(node) && node.port() == CHALLENGE_PORT);
    }

    /** Returns a new list of the entries of {@link ClusterRecord#out()} that are nodes. */
    public static List<NodeId> formerMembers(ClusterRecord record) {
        List<NodeId> nodes = new ArrayList<>(record.out());
        nodes.removeIf(RecordMarks::isMark);
        return nodes;
    }

    /** Returns the same revision without a challenge, and with the given value of {@link #isAnswering}. */
    public static ClusterRecord reset(ClusterRecord record, boolean isAnswering) {
        List<NodeId> out = formerMembers(record);
        if (isAnswering && !record.voters().isEmpty()) {
            out.add(answeringMark(record));
        }
        List<NodeId> retained = out.subList(Math.max(0, out.size() - ClusterRecord.MOST_OUT), out.size());
        return new ClusterRecord(record.revision(), record.clusterId(), record.voters(), retained);
    }

    /** Returns the next revision, with a challenge added. */
    public static ClusterRecord challenge(ClusterRecord record, NodeId challenger) {
        List<NodeId> out = new ArrayList<>(record.out());
        out.add(new NodeId(HOST, CHALLENGE_PORT, challenger.uid()));
        return record.next(record.clusterId(), record.voters(), out);
    }

    private static boolean isMark(NodeId node) {
        return node.port() <= CHALLENGE_PORT && node.host().equals(HOST);
    }

    private static NodeId answeringMark(ClusterRecord record) {
        long checksum = 0;
        for (NodeId voter : record.voters()) {
            checksum = (checksum + voter.uid()) * CHECKSUM_MULTIPLIER;
        }
        return new NodeId(HOST, ANSWERING_PORT, checksum);
    }
}
