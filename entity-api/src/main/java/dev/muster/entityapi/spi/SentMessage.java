package dev.muster.entityapi.spi;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Sent;
import org.jspecify.annotations.Nullable;

/** The request behind a {@link Sent}, which waits for the test to answer it. */
public interface SentMessage {
    Class<?> type();

    String id();

    Object request();

    Sent.Kind kind();

    RequestContext context();

    boolean isAnswered();

    void reply(@Nullable Object value);

    void fail(EntityException failure);
}
