package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.util.SortedMap;

/** The failure detector of a simulated node. Sets of nodes are bit masks of their indexes in {@link NodeTable}. */
interface SimulatedFailureDetector {
    /** Records a message from a node, together with the nodes from which that sender has recently received messages. */
    void onHeardFrom(int nodeIndex, long heardBySender);

    /** Handles a frame from another node's failure detector. */
    void receive(SimulatedFrame frame);

    /** Returns the nodes from which this node has recently received a message. */
    long directlyHeardNodes();

    /** Returns those of {@code members} that this node must report to Pekko as unreachable. */
    long findUnreachable(long members);

    /** Returns the status of every known node. */
    SortedMap<NodeId, Status> statuses();

    /** Returns a value that changes whenever {@link #statuses()} changes. */
    long version();

    /** Returns whether this node is isolated, which means that it receives messages from no other node. */
    Isolation isolation();
}
