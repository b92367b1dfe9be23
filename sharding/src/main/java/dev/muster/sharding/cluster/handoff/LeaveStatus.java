package dev.muster.sharding.cluster.handoff;

import java.util.List;
import java.util.Map;

/**
 * What a leaving node reports to another member, whenever it changes.
 *
 * @param handedOff the entity types that the node hands off. During that stage, each has the shards that had entities
 * @param idleVersion {@link #BUSY}, or a number that stays the same for as long as the node gets no new work
 * @param question the number of the sender's latest request for a fresh status
 * @param answer the number of the recipient's latest such request, which this status is newer than
 */
public record LeaveStatus(
        Stage stage, Map<String, List<Integer>> handedOff, long idleVersion, long question, long answer) {
    public static final long BUSY = 0;

    /** How far the leave has come. The order is that of the wire codes. */
    public enum Stage {
        ANNOUNCED,
        HANDING_OFF,
        /** The node refuses its application's new work, and finishes the rest. */
        FINISHING,
        /** The node hosts nothing, and takes no tells back. */
        CLOSED
    }

    /** Returns whether the node will pass on or finish the work that it gets now. */
    public boolean takesWork() {
        return stage != Stage.CLOSED;
    }
}
