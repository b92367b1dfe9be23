package dev.muster.suites;

import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import java.lang.reflect.Field;

/** Disables a node's lease check, so that a test can show what the lease prevents. */
final class LeaseBypass {
    private LeaseBypass() {}

    /** Makes {@code node} act as if it always held a valid lease. */
    static void make(Node node) {
        try {
            Field extension = NodeLease.class.getDeclaredField("extension");
            extension.setAccessible(true);
            Object downing = extension.get(NodeLease.of(node.system()));
            Field isNeeded = downing.getClass().getDeclaredField("isLeaseRequired");
            isNeeded.setAccessible(true);
            isNeeded.set(downing, false);
        } catch (ReflectiveOperationException changed) {
            throw new LinkageError("the lease is kept elsewhere now", changed);
        }
    }
}
