package dev.muster.sharding.testkit;

import dev.muster.entityapi.protocol.CodecRoundTrip;
import dev.muster.entityapi.spi.SentMessage;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Sent;
import dev.muster.sharding.Sent.Kind;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A request that the entity under test has sent, together with the future of its reply. Tests see it as a {@link Sent}.
 */
final class KitMessage implements SentMessage {
    private final Class<?> type;
    private final String id;
    private final Object request;
    private final Kind kind;
    private final RequestContext context;
    private final CompletableFuture<@Nullable Object> replyFuture = new ContextualFuture<>();

    KitMessage(Class<?> type, String id, Object request, Kind kind, RequestContext context) {
        this.type = type;
        this.id = id;
        this.request = request;
        this.kind = kind;
        this.context = context;
    }

    @Override
    public Class<?> type() {
        return type;
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public Object request() {
        return request;
    }

    @Override
    public Kind kind() {
        return kind;
    }

    @Override
    public RequestContext context() {
        return context;
    }

    @Override
    public boolean isAnswered() {
        return replyFuture.isDone();
    }

    @Override
    public void reply(@Nullable Object value) {
        replyFuture.complete(CodecRoundTrip.roundTripReply(request.getClass(), value));
    }

    @Override
    public void fail(EntityException failure) {
        replyFuture.completeExceptionally(failure);
    }

    CompletableFuture<@Nullable Object> replyFuture() {
        return replyFuture;
    }

    /** Fails the reply with an {@code AskTimeout}, unless it has already completed. */
    void failWithTimeout(Duration timeout) {
        replyFuture.completeExceptionally(createAskTimeout(
                type.getSimpleName() + " [" + id + "]",
                request.getClass().getSimpleName(),
                timeout,
                "the test did not respond to this request"));
    }

    static AskTimeout createAskTimeout(String entity, String request, Duration timeout, String progress) {
        return new AskTimeout(new AskTimeout.Circumstances(entity, request, timeout, "of the kit", null, progress));
    }
}
