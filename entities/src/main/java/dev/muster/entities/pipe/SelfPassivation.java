package dev.muster.entities.pipe;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.entity.EntityFeature;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.lifecycle.Input;
import java.time.Duration;

/**
 * Evicts an instance that has asked for it, as soon as it is not in use. An eviction is confirmed behind the queued
 * inputs, and any later handler calls it off, so none of them changes an instance that is then discarded.
 * Not thread safe.
 */
public final class SelfPassivation implements EntityFeature, FeatureInput {
    public static final Type TYPE =
            new Type(subject -> subject instanceof BehaviorOutput.Passivate, SelfPassivation::new);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final EntityInstance instance;
    private boolean isRetryScheduled;

    /** The {@linkplain EntityBehavior#handlerCount handler count} at the last request, or -1 if there was none. */
    private long requestedAt = -1;

    private SelfPassivation(EntityInstance instance) {
        this.instance = instance;
    }

    @Override
    public boolean needs(Need need) {
        return need == Need.EVICTION && requestedAt == instance.behavior().handlerCount();
    }

    @Override
    public void perform(BehaviorOutput output, Turn turn) {
        requestedAt = ((BehaviorOutput.Passivate) output).handlerCount();
        evictIfWanted();
    }

    @Override
    public Input kind() {
        return Input.Poll.REFRESH; // It runs no handler, so it must not end a streak of failures.
    }

    @Override
    public void handle(EntityInstance current) {
        isRetryScheduled = false;
        evictIfWanted();
    }

    private void evictIfWanted() {
        if (instance.isClosed() || !needs(Need.EVICTION)) {
            return;
        }
        EntityMailbox mailbox = instance.mailbox();
        if (!instance.isInUse()) {
            mailbox.tell(Input.Control.EVICT);
        }
        if (!isRetryScheduled) {
            isRetryScheduled = true;
            mailbox.platform().scheduleAsHeartbeat(() -> mailbox.tellAfter(RETRY_INTERVAL, this));
        }
    }
}
