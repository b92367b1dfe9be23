package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.util.SortedMap;

/** The failure detector of a simulated node. Sets of nodes are bit masks of their indexes in {@link NodeTable}. */
interface SimulatedFailureDetector {
    /**
     * Reports that a message arrived from a node. {@code heardBySender} is a bit mask of the nodes from which that
     * sender has recently received messages. A detector that sends its own probes ignores this call.
     */
    void recordSenderIfTracked(int nodeIndex, long heardBySender);

    /** Handles a probe, heartbeat or reply from another node's failure detector. */
    void receive(SimulatedFrame frame);

    /**
     * Returns a bit mask of this node and the nodes from which it has recently received a message, or 0 if this
     * detector sends its own probes and does not track senders.
     */
    long recentSendersMaskOrZeroIfUntracked();

    /** Returns those of {@code members} that this node must report to Pekko as unreachable. */
    long findUnreachable(long members);

    /** Returns the liveness status, such as alive or unreachable, of every node that this detector tracks. */
    SortedMap<NodeId, Status> statuses();

    /** Returns a value that changes whenever {@link #statuses()} changes. */
    long statusChangeToken();

    /** Returns whether this node is isolated, which means that it receives messages from no other node. */
    Isolation localIsolationStatus();
}
