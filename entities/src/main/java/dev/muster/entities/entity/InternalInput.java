package dev.muster.entities.entity;

import dev.muster.entities.keyed.RecentOutcomes;
import dev.muster.entities.lifecycle.Input;
import org.jspecify.annotations.Nullable;

/** A message that has not been routed to the entity: a command, a result of the store or a {@link FeatureInput}. */
final class InternalInput extends EntityInput {
    private final Object message;

    InternalInput(Object message) {
        this.message = message;
    }

    @Override
    public Object message() {
        return message;
    }

    @Override
    public Input kind() {
        if (message instanceof Input input) {
            return input;
        }
        return message instanceof FeatureInput input ? input.kind() : Input.OwnWork.CONTINUATION;
    }

    @Override
    public boolean tryEndOnArrival(EntityMailbox mailbox) {
        if (message instanceof RecentOutcomes.Entry outcome) {
            mailbox.shard().recentOutcomes().onQueuePassed(outcome);
            return true;
        }
        if (message instanceof InputQueue queue) { // It is its own timer message.
            queue.onTick(mailbox.shard().areSendersHolding());
            mailbox.scheduleTick(queue);
            return true;
        }
        return message instanceof FeatureInput input && input.tryEndOnArrival(mailbox);
    }

    @Override
    public void handle(EntityInstance instance) {
        if (message instanceof FeatureInput input) {
            input.handle(instance);
        }
    }

    @Override
    public void refuse(EntityMailbox mailbox, Refusal refusal, @Nullable Throwable cause) {
        if (message instanceof FeatureInput command) {
            if (command.kind() == Input.OwnWork.PIPE_RESULT) {
                command.discard();
            } else if (refusal == Refusal.BACKING_OFF) {
                command.refuse("the entity is in restart backoff after repeated failures; try again");
            } else if (refusal == Refusal.AWAITING_LEASE) {
                command.refuse("its node has no lease; try again");
            }
        }
    }
}
