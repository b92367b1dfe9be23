package dev.muster.membership.formation;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import java.util.List;

/** What {@link FormationProtocol} asks of its shell. */
public sealed interface FormationOutput {
    /** Calls the method of {@code handler} that is for this kind. */
    void dispatchTo(Handler handler);

    /** Send {@code message} to {@code to}; it may be lost. */
    record Send(NodeId to, FormationMessage message) implements FormationOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.send(this);
        }
    }

    /** Become the first member of a new cluster. */
    record Form(long clusterId) implements FormationOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.formCluster(this);
        }
    }

    /** Join the cluster of {@code members}, one to eight nodes, through any of them; an earlier request is replaced. */
    record Join(long clusterId, List<NodeId> members) implements FormationOutput {
        /** Copies the members. */
        public Join {
            members = List.copyOf(members);
        }

        @Override
        public void dispatchTo(Handler handler) {
            handler.joinCluster(this);
        }
    }

    /** Tell the group what this node is, from now on. */
    record Advertise(AdvertisedState advertisedState) implements FormationOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.advertise(this);
        }
    }

    /** Stop acting as a member at once and leave for good; {@code reason} is for people. This run is over. */
    record Dissolve(String reason) implements FormationOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.dissolve(this);
        }
    }

    /** What this node waits for or is warned of, for people; comes only when it changes, and is empty when all is well. */
    record ReportStatus(String text) implements FormationOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.reportStatus(this);
        }
    }

    /** Ask the store which cluster is the present one. */
    record ReadRecord() implements FormationOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.readRecord(this);
        }
    }

    /** Have the store name another. */
    record WriteRecord(ClusterRecord next) implements FormationOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.writeRecord(this);
        }
    }

    /** One method per kind of output, so a shell that forgets one does not compile. */
    interface Handler {
        void send(Send output);

        void formCluster(Form output);

        void joinCluster(Join output);

        void advertise(Advertise output);

        void dissolve(Dissolve output);

        void reportStatus(ReportStatus output);

        void readRecord(ReadRecord output);

        void writeRecord(WriteRecord output);
    }
}
