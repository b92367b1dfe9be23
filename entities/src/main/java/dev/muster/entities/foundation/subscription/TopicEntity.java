package dev.muster.entities.foundation.subscription;

import dev.muster.entities.foundation.watch.UpdateLog;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One topic. It stores nothing: it numbers each message and appends it to a log in memory, from which its host answers
 * polls exactly as for the events of any other entity.
 */
@Wire(TopicEntity.TYPE_NAME)
public final class TopicEntity extends Entity<TopicEntity> implements UpdateLog.Owner {
    public static final String TYPE_NAME = "muster-topic";

    /** Has no initializer, because the superclass's constructor sets it through {@link #newLog}. */
    private @Nullable UpdateLog log;

    /** Publishes a message that was encoded as the type with the given wire name. */
    @Wire("Publish")
    @SuppressWarnings("ArrayRecordComponent") // It is never compared or modified.
    public record Publish(String type, byte[] message) implements Request<TopicEntity, Void> {}

    public TopicEntity() {
        on(Publish.class, publish -> {
            Objects.requireNonNull(log)
                    .append(new EncodedValue(publish.type(), new Cbor(publish.message())), now().toEpochMilli());
            return done();
        });
    }

    @Override
    public UpdateLog newLog() {
        log = UpdateLog.forTopic();
        return log;
    }
}
