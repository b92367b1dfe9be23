package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import java.util.List;

/** An action that {@link FormationProtocol} returns for its caller to execute. */
public sealed interface FormationOutput {
    /** Calls the method of {@code handler} that corresponds to this type of output. */
    default void dispatchTo(Handler handler) {
        if (this instanceof Send output) {
            handler.send(output);
        } else if (this instanceof Form output) {
            handler.formCluster(output);
        } else if (this instanceof Join output) {
            handler.joinCluster(output);
        } else if (this instanceof Advertise output) {
            handler.advertise(output);
        } else if (this instanceof Dissolve output) {
            handler.dissolve(output);
        } else if (this instanceof CheckCluster output) {
            handler.checkCluster(output);
        } else if (this instanceof ReportStatus output) {
            handler.reportStatus(output);
        } else if (this instanceof ReadRecord output) {
            handler.readRecord(output);
        } else if (this instanceof WriteRecord output) {
            handler.writeRecord(output);
        } else if (this instanceof CheckPredecessor output) {
            handler.checkPredecessor(output);
        } else if (this instanceof ReportExit output) {
            handler.reportExit(output);
        } else {
            throw new AssertionError("unhandled " + this);
        }
    }

    /** Sends a message to another node. Delivery is not guaranteed. */
    record Send(NodeId to, FormationMessage message) implements FormationOutput {}

    /** Forms a new cluster with this node as its first member. */
    record Form(long clusterId) implements FormationOutput {}

    /** Joins a cluster through any of the given one to eight members. This replaces any earlier join request. */
    record Join(long clusterId, List<NodeId> members) implements FormationOutput {
        public Join {
            members = List.copyOf(members);
        }
    }

    /** Advertises this node's new state to its peers through the failure detector's gossip. */
    record Advertise(AdvertisedState advertisedState) implements FormationOutput {}

    /** Makes this node stop acting as a member immediately and leave permanently. The reason is meant for operators. */
    record Dissolve(String reason) implements FormationOutput {}

    /** Checks whether this member could join another cluster through the given nodes, before it yields to it. */
    record CheckCluster(long clusterId, List<NodeId> members) implements FormationOutput {}

    /** Reports a change of the status text for operators. The text is empty if there is nothing to report. */
    record ReportStatus(String text) implements FormationOutput {}

    /** Reads the cluster record from the store. */
    record ReadRecord() implements FormationOutput {}

    /** Replaces the cluster record in the store by compare-and-set. */
    record WriteRecord(ClusterRecord next) implements FormationOutput {}

    /** Looks for proof that an earlier node at this node's address has exited, and reports it to the state machine. */
    record CheckPredecessor(NodeId node) implements FormationOutput {}

    /** Passes the proof of a member's exit to downing. */
    record ReportExit(NodeId node) implements FormationOutput {}

    /**
     * Executes outputs. There is one method per type of output, so an implementation that misses one does not compile.
     */
    interface Handler {
        void send(Send output);

        void formCluster(Form output);

        void joinCluster(Join output);

        void advertise(Advertise output);

        void dissolve(Dissolve output);

        void checkCluster(CheckCluster output);

        void reportStatus(ReportStatus output);

        void readRecord(ReadRecord output);

        void writeRecord(WriteRecord output);

        void checkPredecessor(CheckPredecessor output);

        void reportExit(ReportExit output);
    }
}
