package dev.muster.entityapi.spi;

import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Timers;
import dev.muster.sharding.Topic;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The implementation behind one {@link Entity}. The methods of the API classes with similar names document the
 * behavior, and guarantee the types of the values that pass through here as {@code Object}.
 */
public interface EntityRuntime<E extends Entity<E>> {
    /** Throws {@link IllegalStateException} if the entity's constructor has returned. */
    void requireInConstructor(String callDescription);

    boolean hasRequestHandler(Class<?> type);

    void addRequestHandler(Class<?> type, Function<Object, Effect<?>> handler);

    void addQueryHandler(Class<?> type, Function<Object, Effect<?>> handler);

    void addReplyHandler(Class<?> type, BiFunction<Object, @Nullable Object, Effect<?>> handler);

    void addRejectionHandler(Class<?> type, BiFunction<Object, RequestRejected, Effect<?>> handler);

    void addService(Class<?> callType, CallService service);

    void setRequestCheck(BiConsumer<Object, RequestContext> check);

    void addStoredContextKeys(List<String> keys);

    void addRequestUpcast(Class<?> legacy, Class<?> current, Function<Object, Object> upcast);

    void addRequestDowncast(Class<?> current, Class<?> legacy, Function<Object, Object> downcast);

    void addEventUpcast(Class<?> legacy, Function<Object, Object> upcast);

    void addStateUpcast(Class<?> legacy, Function<Object, Object> upcast);

    /** Adds the downcast of an event class, or of the state if {@code current} is {@code DurableEntity}. */
    void addDowncast(Class<?> current, Class<?> legacy, Function<Object, Object> downcast);

    void setApplyVersion(int version);

    void initDurableState(Object initial);

    void initEventSourced(Object initial, BiFunction<Object, Object, Object> eventHandler);

    String id();

    Instant now();

    Object state();

    <T extends Entity<T>> EntityRef<T> reference(Class<T> type, String id);

    <T> Topic<T> topic(String name, Class<T> type);

    Timers<E> timers();

    void deferReplyTo(WaitingReplies replies);

    /** Defers the reply to the current request, and starts a pipe that replies with the stage's outcome. */
    void deferReplyUntil(CompletionStage<?> stage);

    <T> void pipe(
            @Nullable String key,
            CompletionStage<T> stage,
            Function<? super T, ?> request,
            Function<? super Throwable, ?> onFailure);

    <T> void pipeBlocking(
            @Nullable String key,
            Callable<T> work,
            Function<? super T, ?> request,
            Function<? super Throwable, ?> onFailure);

    /** Records that the running handler must return a write as its effect. */
    void markWriteStarted();

    /** Attaches an outbox message to a write, which is identified by its list of events or its state. */
    void attachMessage(Object write, EntityRef<?> to, Object message);

    void attachCall(Object write, EntityRef<?> self, Object call);

    void attachReminder(Object write, String name, long dueMillis, EntityRef<?> self, Object request);

    void attachRecurringReminder(
            Object write, String name, String cron, ZoneId zone, EntityRef<?> self, Object request);

    void attachReminderRemoval(Object write, String name);
}
