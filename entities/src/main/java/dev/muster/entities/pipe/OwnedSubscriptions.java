package dev.muster.entities.pipe;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.entity.EntityFeature;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.subscription.FollowedSource;
import dev.muster.entities.foundation.watch.LiveMemory;
import dev.muster.sharding.Overloaded;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The publishers that one instance follows, by key. They are one of its resources, and end with it. Not thread safe. */
public final class OwnedSubscriptions implements EntityFeature {
    private static final long BYTES_EACH = 512;

    private final EntityInstance instance;
    private final UpdateBackoffs backoffs;
    private final LiveMemory memory;
    private final Map<String, Followed<?>> byKey = new LinkedHashMap<>();

    /** Returns the feature for the entities of one shard. */
    public static Type type() {
        UpdateBackoffs backoffs = new UpdateBackoffs();
        return new Type(
                BehaviorOutput.Follow.class::isInstance, instance -> new OwnedSubscriptions(instance, backoffs));
    }

    private OwnedSubscriptions(EntityInstance instance, UpdateBackoffs backoffs) {
        this.backoffs = backoffs;
        this.instance = instance;
        this.memory = new LiveMemory(instance.mailbox().entities().budget());
        instance.getOrCreateFeature(OwnedResources.class)
                .add(() -> List.copyOf(byKey.keySet()).forEach(this::cancel));
    }

    @Override
    public void perform(BehaviorOutput output, Turn turn) {
        BehaviorOutput.Follow follow = (BehaviorOutput.Follow) output;
        String key = follow.key();
        FollowedSource<?> source = follow.source();
        cancel(key);
        if (source == null) {
            return;
        }
        Followed<?> followed = new Followed<>(instance, source, backoffs, () -> cancel(key));
        boolean hasRoom = byKey.size() < OwnedResources.MAX_OWNED && memory.hasRoom(BYTES_EACH);
        byKey.put(key, followed);
        memory.add(BYTES_EACH);
        if (hasRoom) {
            followed.subscribe();
        } else {
            followed.onError(new Overloaded(instance.mailbox().label() + " has " + OwnedResources.MAX_OWNED
                    + " subscriptions, or its node's memory budget (muster.memory-budget) has no room for another"));
        }
    }

    @Override
    public boolean needs(Need need) {
        return need == Need.SUBSCRIPTION && !byKey.isEmpty();
    }

    private void cancel(String key) {
        Followed<?> followed = byKey.remove(key);
        if (followed != null) {
            memory.add(-BYTES_EACH);
            followed.cancel();
        }
    }
}
