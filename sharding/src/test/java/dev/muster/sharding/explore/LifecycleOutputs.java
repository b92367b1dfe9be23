package dev.muster.sharding.explore;

import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.lifecycle.Conditions;
import dev.muster.entities.lifecycle.Input;
import dev.muster.entities.lifecycle.Lifecycle;
import dev.muster.entities.lifecycle.Output;
import dev.muster.sharding.explore.Item.Kind;
import java.util.List;

/** Passes one item to an entity's {@link Lifecycle}, and performs the outputs for an entity that stores nothing. */
final class LifecycleOutputs implements Conditions {
    private final DataPlaneModel world;
    private final ModelMailbox activation;
    private final Lifecycle lifecycle;
    private final Item item;
    private boolean isStashed;

    LifecycleOutputs(DataPlaneModel world, ModelMailbox activation, Item item) {
        this.world = world;
        this.activation = activation;
        this.lifecycle = activation.lifecycle;
        this.item = item;
    }

    void receive() {
        do {
            isStashed = false;
            perform(lifecycle.receive(item.kind() == Kind.LEAVE ? Input.Control.PASSIVATE : Input.Request.CALL, this));
        } while (isStashed);
    }

    private void perform(List<Output> outputs) {
        for (Output output : outputs) {
            switch (output) {
                case HANDLE -> world.handle(item);
                case STASH, PUT_BACK -> isStashed = true;
                case REFUSE_QUEUED_AS_START_FAILED -> isStashed = false;
                case CREATE_INSTANCE -> perform(lifecycle.onInstanceCreated(false, this));
                case FAIL_START_WITHOUT_LEASE -> perform(lifecycle.onStartFailed(RequestObstacle.NO_LEASE, this));
                case RUN_ON_ACTIVATE -> requireNoOtherInstance();
                case DRAIN -> perform(lifecycle.onDrainChecked(false, this));
                case STORE_DELIVERY_PROGRESS -> perform(lifecycle.onProgressChecked());
                case CHECK_PASSIVATION -> perform(lifecycle.finishPassivation(this));
                case OCCUPY_CAPACITY, RELEASE_CAPACITY, RUN_ON_PASSIVATE, CLOSE_INSTANCE, RETRY_WAKEUP_LATER -> {}
                default -> throw new AssertionError("an entity without storage cannot need " + output);
            }
        }
    }

    private void requireNoOtherInstance() {
        for (ModelMailbox other : world.activations.values()) {
            if (other != activation && other.entity == activation.entity && other.isInMemory()) {
                throw new Violation("entity " + activation.entity + " starts on node " + activation.node
                        + " while it lives on node " + other.node);
            }
        }
    }

    @Override
    public boolean hasOnPassivate() {
        return false;
    }

    @Override
    public boolean hasLease() {
        return world.hosts.get(activation.node).leased;
    }

    @Override
    public boolean isRemembered() {
        return false;
    }

    @Override
    public boolean isShardStopping() {
        return world.hosts.get(activation.node).isPassivating();
    }

    @Override
    public boolean isShardStopped() {
        return false;
    }

    @Override
    public boolean isPastStopDeadline() {
        return false;
    }

    @Override
    public boolean canRestart() {
        return true;
    }

    @Override
    public boolean hasEarlierResults() {
        return false;
    }

    @Override
    public boolean hasQueuedRequests() {
        return isStashed;
    }

    @Override
    public boolean hasQueuedWork() {
        return isStashed;
    }

    @Override
    public boolean hasQueuedCommands() {
        return isStashed;
    }

    @Override
    public boolean hasBacklog() {
        return false;
    }
}
