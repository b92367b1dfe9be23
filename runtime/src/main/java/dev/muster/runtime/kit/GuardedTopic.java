package dev.muster.runtime.kit;

import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.sharding.Topic;
import java.util.concurrent.CompletionStage;

/** The topic that a test gets from the kit, with the checks of a {@link GuardedRef}. */
public final class GuardedTopic<T> extends GuardedFeed<T> implements Topic<T> {
    private final SeedRun run;
    private final Topic<T> target;

    public GuardedTopic(SeedRun run, Topic<T> target) {
        super(run, TopicEntity.TYPE_NAME + " [" + target.name() + "]", target);
        this.run = run;
        this.target = target;
    }

    @Override
    public String name() {
        return target.name();
    }

    @Override
    public CompletionStage<Void> publish(T message) {
        run.requireUsable("published to the topic [" + name() + "]");
        return run.bind(target.publish(message));
    }
}
