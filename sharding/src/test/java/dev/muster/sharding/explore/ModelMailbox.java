package dev.muster.sharding.explore;

import dev.muster.entities.lifecycle.Lifecycle;
import dev.muster.entities.lifecycle.Phase;
import dev.muster.simulation.StateDigest;
import java.util.ArrayList;
import java.util.List;

/** The activation of an entity in one ownership epoch: its messages and its real {@link Lifecycle}. */
final class ModelMailbox {
    final int run;
    final int node;
    final int entity;
    final List<Item> mailbox = new ArrayList<>();
    /** Whether the activation has run. Until then, it waits for its first message. */
    boolean hasRun;

    final Lifecycle lifecycle;
    boolean closed;

    ModelMailbox(int run, int node, int entity) {
        this(run, node, entity, new Lifecycle());
    }

    private ModelMailbox(int run, int node, int entity, Lifecycle lifecycle) {
        this.lifecycle = lifecycle;
        this.run = run;
        this.node = node;
        this.entity = entity;
    }

    boolean isInMemory() {
        return lifecycle.phase() != Phase.INACTIVE;
    }

    ModelMailbox copy() {
        ModelMailbox copy = new ModelMailbox(run, node, entity, StateMachineReflection.copy(lifecycle));
        copy.mailbox.addAll(mailbox);
        copy.hasRun = hasRun;
        copy.closed = closed;
        return copy;
    }

    void digest(StateDigest digest) {
        digest.add(run);
        digest.add(node * 64L + entity * 4096L + (closed ? 2 : 0) + (hasRun ? 1 : 0));
        StateMachineReflection.digest(lifecycle, digest);
        Item.digest(mailbox, digest);
    }
}
