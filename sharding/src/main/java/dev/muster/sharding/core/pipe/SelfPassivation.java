package dev.muster.sharding.core.pipe;

import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.entity.EntityFeature;
import dev.muster.sharding.core.entity.EntityInstance;
import dev.muster.sharding.core.entity.EntityMailbox;
import dev.muster.sharding.core.entity.FeatureInput;
import dev.muster.sharding.core.entity.Turn;
import dev.muster.sharding.core.lifecycle.Input;
import java.time.Duration;

/**
 * Evicts an instance that has asked for it, as soon as it is not in use. An eviction is confirmed behind the queued
 * inputs, so none of them changes an instance that is then discarded. Not thread safe.
 */
public final class SelfPassivation implements EntityFeature, FeatureInput {
    public static final Type TYPE = new Type(BehaviorOutput.Passivate.class::isInstance, SelfPassivation::new);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final EntityInstance instance;
    private boolean isRetryScheduled;

    private SelfPassivation(EntityInstance instance) {
        this.instance = instance;
    }

    @Override
    public void perform(BehaviorOutput output, Turn turn) {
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
        if (instance.isClosed() || !instance.behavior().wantsPassivation()) {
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
