package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.List;

/** Fails an admission check because some of the nodes to join through belong to a cluster with another store. */
public final class StrangerException extends RuntimeException {
    private final List<NodeId> strangers;

    public StrangerException(List<NodeId> strangers) {
        super(strangers + " belong to another cluster", null, false, false);
        this.strangers = List.copyOf(strangers);
    }

    List<NodeId> strangers() {
        return strangers;
    }
}
