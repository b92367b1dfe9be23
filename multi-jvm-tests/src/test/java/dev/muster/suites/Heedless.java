package dev.muster.suites;

import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import java.lang.reflect.Field;

/** Takes away what keeps a node from acting without a lease, so that a test sees what it is for. */
final class Heedless {
    private Heedless() {}

    /** From now on {@code node} believes that it may always act. */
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
