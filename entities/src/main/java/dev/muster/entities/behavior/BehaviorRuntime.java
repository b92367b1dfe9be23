package dev.muster.entities.behavior;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.delivery.Recurrence;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.subscription.EntityTopic;
import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.entities.foundation.threads.Drainable;
import dev.muster.entities.foundation.watch.UpdateLog;
import dev.muster.entityapi.spi.CallService;
import dev.muster.entityapi.spi.EntityRuntime;
import dev.muster.entityapi.spi.WaitingReplies;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Timers;
import dev.muster.sharding.Topic;
import java.time.Duration;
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
 * Translates the calls of an entity's code into declarations and outputs of its {@link EntityBehavior}. It also serves
 * as the entity's timers, which saves an object for each entity.
 */
public final class BehaviorRuntime<E extends Entity<E>> implements EntityRuntime<E>, Timers<E> {
    private final EntityBehavior behavior;

    /** Creates the runtime of an entity whose constructor is still running. */
    public BehaviorRuntime(Entity<E> entity, Runnable onActivate, Runnable onPassivate) {
        behavior = new EntityBehavior(entity.getClass().getSimpleName(), onActivate, onPassivate);
        behavior.setEntity(entity);
        if (entity instanceof Drainable drainable) {
            behavior.setDrainable(drainable);
        }
        if (entity instanceof OutboxController controller) {
            behavior.setOutboxController(controller);
        }
        if (entity instanceof EnvironmentUser user) {
            user.setEnvironment(behavior::environment);
        }
        if (entity instanceof UpdateLog.Owner topic) {
            behavior.initDurableState(topic.newLog());
        }
    }

    public static EntityBehavior behaviorOf(EntityRuntime<?> runtime) {
        return ((BehaviorRuntime<?>) runtime).behavior;
    }

    @Override
    public void requireInConstructor(String callDescription) {
        behavior.handlers().requireInConstructor(callDescription);
    }

    @Override
    public boolean hasRequestHandler(Class<?> type) {
        return behavior.handledRequestTypes().contains(type);
    }

    @Override
    public void addRequestHandler(Class<?> type, Function<Object, Effect<?>> handler) {
        behavior.handlers().addRequestHandler(type, handler);
    }

    @Override
    public void addQueryHandler(Class<?> type, Function<Object, Effect<?>> handler) {
        behavior.handlers().addQueryHandler(type, handler);
    }

    @Override
    public void addReplyHandler(Class<?> type, BiFunction<Object, @Nullable Object, Effect<?>> handler) {
        behavior.handlers().addReplyHandler(type, handler);
    }

    @Override
    public void addRejectionHandler(Class<?> type, BiFunction<Object, RequestRejected, Effect<?>> handler) {
        behavior.handlers().addRejectionHandler(type, handler);
    }

    @Override
    public void addService(Class<?> callType, CallService service) {
        behavior.handlers().addService(callType, service);
    }

    @Override
    public void setRequestCheck(BiConsumer<Object, RequestContext> check) {
        behavior.handlers().setRequestCheck(check);
    }

    @Override
    public void addStoredContextKeys(List<String> keys) {
        behavior.handlers().addStoredContextKeys(keys);
    }

    @Override
    public void addRequestUpcast(Class<?> legacy, Class<?> current, Function<Object, Object> upcast) {
        behavior.upcasts().addRequestUpcast(legacy, current, upcast);
    }

    @Override
    public void addRequestDowncast(Class<?> current, Class<?> legacy, Function<Object, Object> downcast) {
        behavior.upcasts().addRequestDowncast(current, legacy, downcast);
    }

    @Override
    public void addEventUpcast(Class<?> legacy, Function<Object, Object> upcast) {
        behavior.handlers().conversions().addUpcast(legacy, upcast);
    }

    @Override
    public void addStateUpcast(Class<?> legacy, Function<Object, Object> upcast) {
        behavior.upcasts().addStateUpcast(legacy, upcast);
    }

    @Override
    public void addDowncast(Class<?> current, Class<?> legacy, Function<Object, Object> downcast) {
        if (current == DurableEntity.class) { // This class stands for the state.
            behavior.upcasts().addDowncast(current, legacy, downcast);
        } else {
            behavior.handlers().conversions().addDowncast(current, legacy, downcast);
        }
    }

    @Override
    public void setApplyVersion(int version) {
        behavior.upcasts().setApplyVersion(version);
    }

    @Override
    public void initDurableState(Object initial) {
        behavior.initDurableState(initial);
    }

    @Override
    public void initEventSourced(Object initial, BiFunction<Object, Object, Object> eventHandler) {
        behavior.initEventSourced(initial, eventHandler);
    }

    @Override
    public String id() {
        return behavior.id();
    }

    @Override
    public Instant now() {
        return behavior.now();
    }

    @Override
    public Object state() {
        return behavior.exposeState();
    }

    @Override
    public <T extends Entity<T>> EntityRef<T> reference(Class<T> type, String id) {
        return behavior.reference(type, id);
    }

    @Override
    public <T> Topic<T> topic(String name, Class<T> type) {
        return EntityTopic.of(name, type, id -> reference(TopicEntity.class, id));
    }

    @Override
    public Timers<E> timers() {
        return this;
    }

    @Override
    public void after(String key, Duration delay, Request<E, ?> request) {
        boolean isOverdue = delay.isNegative(); // A deadline may have passed while the entity was passivated.
        addOutput(new BehaviorOutput.Schedule(key, isOverdue ? Duration.ZERO : delay, request));
    }

    @Override
    public void every(String key, Duration period, Request<E, ?> request) {
        addOutput(new BehaviorOutput.Repeat(key, period, request));
    }

    @Override
    public void cancel(String key) {
        addOutput(new BehaviorOutput.Cancel(key));
    }

    @Override
    public void deferReplyTo(WaitingReplies replies) {
        behavior.sideEffects().deferReplyTo((DeferredReplyQueue) replies);
    }

    /** The pipe has a key of its own, so that it ends with the instance, as the deferred reply does. */
    @Override
    public void deferReplyUntil(CompletionStage<?> stage) {
        DeferredReplyQueue caller = new DeferredReplyQueue();
        deferReplyTo(caller);
        pipe(
                "muster-reply-" + behavior.handlerCount(),
                stage,
                value -> new PipedReply(caller, value, null),
                failure -> new PipedReply(caller, null, failure));
    }

    @Override
    public <T> void pipe(
            @Nullable String key,
            CompletionStage<T> stage,
            Function<? super T, ?> request,
            Function<? super Throwable, ?> onFailure) {
        addOutput(new BehaviorOutput.Pipe(
                pipe -> stage.whenComplete(forwardToPipe(pipe, request, onFailure)), onFailure, key));
        if (!(stage instanceof PendingAsk)) { // Any other stage may be running already.
            behavior.sideEffects().markActedOutside();
        }
    }

    @Override
    public <T> void pipeBlocking(
            @Nullable String key,
            Callable<T> work,
            Function<? super T, ?> request,
            Function<? super Throwable, ?> onFailure) {
        addOutput(new BehaviorOutput.Pipe(
                pipe -> PipeCalls.startBlocking(pipe, "", work, forwardToPipe(pipe, request, onFailure)),
                onFailure,
                key));
    }

    @Override
    public void markWriteStarted() {
        behavior.markWriteStarted();
    }

    @Override
    public void attachMessage(Object write, EntityRef<?> to, Object message) {
        OutboxTarget receiver = OutboxTarget.of(to);
        behavior.handlers().requireNoCall(message);
        behavior.handlers().requireUnambiguousHandlers(message);
        attach(
                write,
                new OutgoingMessage(0, receiver.entityName(), receiver.encodeRequest(message), receiver.tag())
                        .withContext(receiver.contextToSend()));
    }

    @Override
    public void attachCall(Object write, EntityRef<?> self, Object call) {
        CallService unused = behavior.handlers().requireService(call);
        behavior.handlers().requireUnambiguousHandlers(call);
        OutboxTarget target = OutboxTarget.of(self);
        attach(
                write,
                OutgoingMessage.call(target.entityName(), target.encodeRequest(call))
                        .withContext(target.contextToSend()));
    }

    @Override
    public void attachReminder(Object write, String name, long dueMillis, EntityRef<?> self, Object request) {
        behavior.handlers().requireNoCall(request);
        Reminder reminder = new Reminder(
                requireValidName(name), dueMillis, OutboxTarget.of(self).encodeRequest(request), "");
        // A process stores its own context only once.
        boolean isOwn = write instanceof ProcessState process && process.isOwnRequest(request);
        attach(write, isOwn ? reminder : reminder.withContext(RequestContext.current()));
    }

    @Override
    public void attachRecurringReminder(
            Object write, String name, String cron, ZoneId zone, EntityRef<?> self, Object request) {
        behavior.handlers().requireNoCall(request);
        Instant now = now();
        Recurrence recurrence = Recurrence.fromCron(cron, zone, now);
        attach(
                write,
                new Reminder(
                        requireValidName(name),
                        recurrence.nextAfter(now).toEpochMilli(),
                        OutboxTarget.of(self).encodeRequest(request),
                        recurrence.toStoredText()));
    }

    @Override
    public void attachReminderRemoval(Object write, String name) {
        attach(write, new ReminderRemoved(requireValidName(name)));
    }

    private void attach(Object write, DeliveryEntry entry) {
        behavior.sideEffects().attachToWrite(entry, write);
    }

    private void addOutput(BehaviorOutput output) {
        behavior.sideEffects().addOutput(output);
    }

    @SuppressWarnings("NullAway") // The value is null only if the user's work or stage produced null.
    private static <T> BiConsumer<@Nullable T, @Nullable Throwable> forwardToPipe(
            PipeSink pipe, Function<? super T, ?> request, Function<? super Throwable, ?> onFailure) {
        return (value, failure) -> pipe.accept(
                () -> failure == null ? request.apply(value) : onFailure.apply(PipeCalls.unwrapCause(failure)));
    }

    private static String requireValidName(String name) {
        if (name.isEmpty() || name.length() > IdempotencyKey.MAX_LENGTH) {
            throw new IllegalArgumentException("the name of a reminder must have 1 to " + IdempotencyKey.MAX_LENGTH
                    + " characters, had " + name.length());
        }
        return Unicode.requireWellFormed("the name of a reminder", name);
    }
}
