package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.util.SortedMap;

/** What one run knows of who is alive. */
interface SimulatedFailureDetector {
    /** Something came from {@code nodeIndex}, which hears {@code heardBySender}. */
    void onHeardFrom(int nodeIndex, long heardBySender);

    /** Something that detectors say to each other. */
    void receive(SimulatedFrame frame);

    /** Whom it hears itself. */
    long directlyHeardNodes();

    /** Of {@code members}, those whom Pekko is to take for unreachable from here. */
    long findUnreachable(long members);

    /** What is held of every run that is known. */
    SortedMap<NodeId, Status> statuses();

    /** Changes whenever {@link #statuses()} do. */
    long version();

    /** Whether anybody is heard. */
    Isolation isolation();
}
