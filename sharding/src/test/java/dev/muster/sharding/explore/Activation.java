package dev.muster.sharding.explore;

import dev.muster.simulation.StateDigest;
import java.util.ArrayList;
import java.util.List;

/** The activation of an entity in one ownership epoch: its mailbox, and whether the entity is in memory. */
final class Activation {
    final int run;
    final int node;
    final int entity;
    final List<Item> mailbox = new ArrayList<>();
    /** Whether the activation has run. Until then, it waits for its first message. */
    boolean hasRun;

    boolean present;
    boolean closed;

    Activation(int run, int node, int entity) {
        this.run = run;
        this.node = node;
        this.entity = entity;
    }

    Activation copy() {
        Activation copy = new Activation(run, node, entity);
        copy.mailbox.addAll(mailbox);
        copy.hasRun = hasRun;
        copy.present = present;
        copy.closed = closed;
        return copy;
    }

    void digest(StateDigest digest) {
        digest.add(run);
        digest.add(node * 64L + entity * 4096L + (present ? 4 : 0) + (closed ? 2 : 0) + (hasRun ? 1 : 0));
        Item.digest(mailbox, digest);
    }
}
