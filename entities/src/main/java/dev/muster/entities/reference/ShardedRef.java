package dev.muster.entities.reference;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.OutboxTarget;
import dev.muster.entities.behavior.PipeTarget;
import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.observation.Tracer;
import dev.muster.entities.foundation.request.DeliveryKey;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutsideTarget;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestDelivery.Purpose;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.subscription.Feeds;
import dev.muster.entities.foundation.subscription.PollTarget;
import dev.muster.entities.foundation.subscription.Subscriptions;
import dev.muster.entities.foundation.threads.RunningEntity;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.threads.CurrentContext;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Feed;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An {@link EntityRef} that sends requests through the {@link EntityGateway.Route} of the entity's shard. Thread safe. */
public final class ShardedRef<E extends Entity<E>>
        implements EntityRef<E>, OutboxTarget, PipeTarget, PollTarget, OutsideTarget<E> {
    private static final Duration MAX_TIMEOUT = Duration.ofHours(1);
    private static final String TOPIC_TYPE = "muster-topic";
    private static final Set<String> OWN_TYPES = Set.of(
            "muster-cell",
            "muster-consumer",
            "muster-forwarder",
            "muster-lock",
            "muster-rate-limit",
            "muster-schedule",
            TOPIC_TYPE);

    private final EntityGateway gateway;
    private final EntityGateway.Route route;
    private final String id;
    /**
     * The entity that uses this reference, if any. It must not send without a node lease, because it may already be
     * active on another node.
     */
    private final @Nullable EntityBehavior sender;
    /** The encoding that asks and watches send instead of their argument; see {@link #forOutsideCaller}. */
    private final @Nullable EncodedValue fixedBody;

    private final boolean isForOutsideCaller;
    /** Null if requests carry the context of the handler that sends them. */
    private final @Nullable RequestContext context;

    /** The context of the handler that has created this reference, if one has. */
    private final @Nullable RequestContext contextOfCreator;

    /** The local activation that received the last message, cached to save a lookup. */
    private volatile @Nullable Activation cachedActivation;

    private ShardedRef(
            EntityGateway gateway,
            String id,
            @Nullable EntityBehavior sender,
            @Nullable EncodedValue fixedBody,
            @Nullable RequestContext context,
            boolean isForOutsideCaller) {
        this.isForOutsideCaller = isForOutsideCaller;
        this.context = context;
        this.contextOfCreator = sender == null || context != null ? null : ImplicitContext.ofCreator(sender);
        this.gateway = gateway;
        this.route = gateway.routeTo(id);
        this.id = id;
        this.sender = sender;
        this.fixedBody = fixedBody;
    }

    /** Creates a reference for a caller that is not an entity. */
    public static <E extends Entity<E>> ShardedRef<E> forExternalCaller(EntityGateway gateway, String id) {
        return new ShardedRef<>(gateway, id, null, null, null, false);
    }

    /** Creates a reference for use by the entity {@code sender}, which may defer its outgoing messages. */
    public static <E extends Entity<E>> ShardedRef<E> forEntitySender(
            EntityGateway gateway, String id, EntityBehavior sender) {
        return new ShardedRef<>(gateway, id, sender, null, null, false);
    }

    @Override
    public EntityRef<E> forOutsideCaller(@Nullable EncodedValue legacy) {
        return new ShardedRef<>(gateway, id, sender, legacy, context, true);
    }

    @Override
    public EntityRef<E> withContext(RequestContext newContext) {
        return new ShardedRef<>(
                gateway,
                id,
                sender,
                fixedBody,
                Objects.requireNonNull(newContext, "the context must not be null"),
                isForOutsideCaller);
    }

    /** Locks, topics and Muster's other own entities are shared, so they do not get the context of whoever uses them. */
    @Override
    public RequestContext contextToSend() {
        if (context != null) {
            return context;
        }
        return (CurrentContext.get() == null && contextOfCreator == null)
                        || OWN_TYPES.contains(gateway.typeContext().typeName())
                ? RequestContext.empty()
                : ImplicitContext.resolve(sender, contextOfCreator);
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request) {
        return ask(request, gateway.typeContext().settings().askTimeout());
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        requireValidTimeout(timeout);
        ObservedActivity activity = gateway.observer().startAsk(id, request.getClass());
        return ask(
                request,
                Purpose.CALL,
                timeout,
                0,
                null,
                ObservedActivity.traceContextOf(activity),
                contextToSend(),
                activity,
                null);
    }

    @Override
    public <R> CompletionStage<R> askFromOutside(
            Request<E, R> request,
            @Nullable Duration timeout,
            @Nullable IdempotencyKey key,
            Tracer.@Nullable Parent parent) {
        if (key != null) {
            IdempotentRef<E> once = new IdempotentRef<>(
                    this,
                    gateway,
                    key,
                    Objects.requireNonNull(key.fingerprint()).principal(),
                    /* isOrdered= */ false);
            return once.ask(
                    request,
                    timeout == null ? once.defaultTimeout() : timeout,
                    gateway.observer().startAsk(id, request.getClass(), parent));
        }
        return askWithoutKey(request, Purpose.CALL, timeout, parent);
    }

    @Override
    public <R> CompletionStage<R> queryFromOutside(
            Request<E, R> query, @Nullable Duration timeout, Tracer.@Nullable Parent parent) {
        return askWithoutKey(query, Purpose.QUERY, timeout, parent);
    }

    @Override
    public <R> CompletionStage<R> askUnchecked(Request<E, R> request, @Nullable Duration timeout) {
        return askWithoutKey(request, Purpose.SUPERVISION, timeout, null);
    }

    private <R> CompletionStage<R> askWithoutKey(
            Request<E, R> request, Purpose purpose, @Nullable Duration timeout, Tracer.@Nullable Parent parent) {
        Duration askTimeout = timeout == null ? gateway.typeContext().settings().askTimeout() : timeout;
        requireValidTimeout(askTimeout);
        ObservedActivity activity = gateway.observer().startAsk(id, request.getClass(), parent);
        return ask(
                request,
                purpose,
                askTimeout,
                0,
                null,
                ObservedActivity.traceContextOf(activity),
                contextToSend(),
                activity,
                null);
    }

    @Override
    public <R> R await(Request<E, R> request) {
        checkNoSelfDeadlock();
        return EntityRef.super.await(request);
    }

    /** Returns whether the entity that has created this reference is calling it, and not for the sender of a request. */
    boolean isUsedForOwnWork() {
        return context == null && sender != null && sender.isDoingOwnWork();
    }

    long hashSender() {
        return sender == null
                ? RequestFingerprint.UNKNOWN
                : RequestFingerprint.hashSender(sender.typeName(), sender.id());
    }

    /** Throws before anything is sent if an entity is about to block on a request to itself. */
    void checkNoSelfDeadlock() {
        IllegalStateException deadlock =
                gateway.asks().threads().checkWaitForReply(gateway.typeContext().typeName(), id);
        if (deadlock != null) {
            throw deadlock;
        }
    }

    @Override
    public OnceRef<E> once(String key) {
        return once(key, gateway.asks().platform().now());
    }

    @Override
    public OnceRef<E> once(String key, Instant firstTried) {
        return onceAs(RequestFingerprint.UNKNOWN, key, firstTried);
    }

    @Override
    public OnceRef<E> onceAs(long principal, String key, Instant firstTried) {
        return new IdempotentRef<>(
                this, gateway, new IdempotencyKey(key, firstTried.toEpochMilli()), principal, /* isOrdered= */ true);
    }

    @Override
    public <R> LivePublisher<R> watch(Request<E, R> query) {
        EncodedValue encoded = fixedBody == null
                ? gateway.typeContext().encodeRequest(query)
                : gateway.typeContext().requireFits(query, fixedBody);
        return Feeds.watch(this, encoded, query.getClass(), contextToSend(), isForOutsideCaller);
    }

    /**
     * Returns the entity's live events. Its type must be event sourced, with events of the type {@code V}. A web request's
     * thread gets a feed that any check refuses, because it can only set the context afterward.
     */
    public <V> Feed<V> events() {
        return Feeds.events(
                this,
                CurrentContext.get() instanceof CurrentContext.Unavailable ? WatchKey.UNBOUND_FEED : contextToSend());
    }

    @Override
    public CompletableFuture<Cbor> poll(EncodedValue query, RequestContext ofWatch, WatchKey key, Duration timeout) {
        PendingAsk<Cbor> pending = gateway.asks().newAsk(gateway, id, WatchKey.class, timeout);
        if (!pending.isFinished()) {
            RequestDelivery delivery =
                    new RequestDelivery(gateway.typeContext().typeName(), id, query, pending, key).withContext(ofWatch);
            pending.setDelivery(delivery);
            route.send(delivery, null);
        }
        return pending;
    }

    @Override
    public Subscriptions subscriptions() {
        return gateway.subscriptions();
    }

    @Override
    public TypeProtocol protocol() {
        return gateway.protocol();
    }

    @Override
    public RolloutGuard rollout() {
        return gateway.typeContext().rollout();
    }

    @Override
    public EntityName entityName() {
        return new EntityName(gateway.typeContext().typeName(), id);
    }

    @Override
    public EncodedValue encodeRequest(Object request) {
        gateway.protocol().requireInboxSupport();
        EncodedValue encoded =
                gateway.typeContext().requireFits(request, gateway.protocol().encodeStoredRequest(request));
        return gateway.typeContext().rollout().chooseRequestEncoding(gateway.protocol(), request, encoded);
    }

    @Override
    public void requireReadable(String senderType, EncodedValue request) {
        gateway.typeContext()
                .rollout()
                .requireReadableRequest(senderType, gateway.typeContext().typeName(), request);
    }

    /** Returns a reference whose asks send a request as it is now, even if the caller changes it later. */
    ShardedRef<E> withFixedBody(Request<E, ?> request) {
        return fixedBody == null && gateway.typeContext().toLocalPayload(request) instanceof EncodedValue body
                ? new ShardedRef<>(gateway, id, sender, body, context, isForOutsideCaller)
                : this;
    }

    int fixedBodyBytes() {
        return fixedBody == null ? 0 : fixedBody.cbor().size();
    }

    /** Returns what holds the attempts of a call that the sender's running handler makes, and otherwise null. */
    @Nullable
    HeldCall holdIfInHandler() {
        HeldCall held = sender == null ? null : new HeldCall(this::sendDeferred);
        return sender != null && held != null && sender.tryDeferRequest(held) ? held : null;
    }

    /**
     * Makes one attempt of an idempotent request. The caller instruments all attempts together as one activity.
     *
     * @param forLaterAttempts the time that the caller has left after this attempt
     * @param send sends the attempt; null for the usual route
     */
    <R> CompletionStage<R> askAttempt(
            Request<E, R> request,
            Duration timeout,
            Duration forLaterAttempts,
            DeliveryKey key,
            String trace,
            RequestContext ofCall,
            @Nullable HeldCall held,
            @Nullable Consumer<RequestDelivery> send) {
        long laterMillis = Math.min(TimeUnit.MILLISECONDS.convert(forLaterAttempts), MAX_TIMEOUT.toMillis());
        int boundedMillis = (int) Math.max(0, laterMillis);
        if (held == null || sender == null) {
            return ask(request, Purpose.CALL, timeout, boundedMillis, key, trace, ofCall, null, send);
        }
        Consumer<RequestDelivery> sendReleased = send == null ? this::send : send;
        return ask(request, Purpose.CALL, timeout, boundedMillis, key, trace, ofCall, null, delivery -> {
            if (!held.tryHold(delivery)) {
                sendReleased.accept(delivery);
            }
        });
    }

    /** Releases a call that the running handler is about to wait for. */
    void sendNow(HeldCall held) {
        Objects.requireNonNull(sender).sendNowIfDeferred(held);
    }

    static void requireValidTimeout(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(MAX_TIMEOUT) > 0) {
            throw new IllegalArgumentException(
                    "timeout must be positive and at most " + MAX_TIMEOUT + ", was " + timeout);
        }
    }

    static <R> CompletionStage<R> failBeforeSending(EntityException failure, @Nullable ObservedActivity activity) {
        if (activity != null) {
            activity.end(failure);
        }
        return ContextualFuture.failed(failure);
    }

    private <R> CompletionStage<R> ask(
            Request<E, R> request,
            Purpose purpose,
            Duration timeout,
            int laterAttemptsMillis,
            @Nullable DeliveryKey key,
            String trace,
            RequestContext ofCall,
            @Nullable ObservedActivity activity,
            @Nullable Consumer<RequestDelivery> send) {
        if (!maySend()) {
            return failBeforeSending(noLeaseException(), activity);
        }
        EntityBehavior holder = sender == null
                        && send == null
                        && TOPIC_TYPE.equals(gateway.typeContext().typeName())
                ? Activation.runningHandler()
                : sender;
        EntityName from = findSender(holder);
        EntityTypeContext type = gateway.typeContext();
        Object payload;
        try {
            payload = fixedBody == null ? type.toLocalPayload(request) : type.requireFits(request, fixedBody);
        } catch (UnserializableMessage unserializable) {
            return failBeforeSending(unserializable, activity);
        }
        PendingAsk<R> pending = gateway.asks().newAsk(gateway, id, request.getClass(), timeout, activity);
        pending.setLaterAttemptsMillis(laterAttemptsMillis);
        pending.setForOutsideCaller(isForOutsideCaller);
        RequestDelivery delivery = type.toDelivery(id, payload, pending, key, trace)
                .withPurpose(purpose)
                .withContext(ofCall)
                .withSender(from, register(from));
        if (!pending.isFinished() && pending.trySetDelivery(delivery)) {
            if (holder == null) {
                sendEarlierTells();
            }
            if (send != null) {
                send.accept(delivery);
            } else if (holder == null) {
                send(delivery);
            } else {
                sendOrDefer(holder, delivery, pending);
            }
        }
        return pending;
    }

    /** A handler's tell through a reference that its entity did not create, for example in an injected service. */
    private record OutsideTell(ShardedRef<?> to, Runnable send) implements Runnable {
        @Override
        public void run() {
            send.run();
        }
    }

    /** A handler may wait in any way for an ask through such a reference, so that leaves at once, and must not overtake. */
    private void sendEarlierTells() {
        EntityBehavior handler = Activation.runningHandler();
        if (handler != null) {
            handler.sideEffects().markActedOutside();
            handler.sideEffects()
                    .takeSends(send ->
                            send instanceof OutsideTell tell && tell.to().equals(this))
                    .forEach(Runnable::run);
        }
    }

    private void sendOrDefer(EntityBehavior sendingEntity, RequestDelivery delivery, PendingAsk<?> pending) {
        Runnable sendAction = () -> sendDeferred(delivery);
        if (sendingEntity.tryDeferRequest(sendAction)) {
            pending.setBeforeWaitAction(() -> sendingEntity.sendNowIfDeferred(sendAction));
        } else {
            send(delivery);
        }
    }

    @Override
    public void tell(Request<E, ?> request) {
        if (!maySend()) {
            throw noLeaseException();
        }
        gateway.asks().requireRunning();
        EntityBehavior holder = sender == null ? Activation.runningHandler() : sender;
        EntityName from = findSender(holder);
        String trace = gateway.observer().traceTell(id, request.getClass());
        Object payload = gateway.typeContext().toLocalPayload(request);
        ReplyTo replyTo =
                sender != null && sender.isActivating(gateway.protocol().entityClass(), id)
                        ? sender.activationTells().newTell(payload)
                        : gateway.tellReplyTo();
        RequestDelivery delivery = gateway.typeContext()
                .toDelivery(id, payload, replyTo, null, trace)
                .withContext(contextToSend())
                .withSender(from, register(from));
        if (holder != null && holder.defersSends()) {
            reserveRoom(holder, delivery);
        }
        if (holder != null
                && holder.id().equals(id)
                && holder.typeName().equals(delivery.entityType())
                && holder.isDoingOwnWork()) {
            holder.startWork().onOwnTell(payload);
        }
        boolean isDeferred = holder != null && holder.tryDeferRequest(asDeferredTell(() -> sendDeferred(delivery)));
        if (!isDeferred) {
            send(delivery);
        }
    }

    /** A handler must learn before its commit that a tell has no room, because nobody could repeat it afterward. */
    private void reserveRoom(EntityBehavior handler, RequestDelivery tell) {
        MemoryBudget budget = gateway.asks().budget();
        int bytes = tell.estimatedBytes();
        try {
            route.requireRoomFromHandler(tell, cachedActivation);
        } catch (Overloaded full) {
            ReceiverWait wait =
                    new ReceiverWait(() -> route.hasRoomFromHandler(tell), () -> route.findWaitOfReceiver(tell));
            if (!handler.sideEffects().tryExceed(budget, bytes, wait)) {
                throw full;
            }
        }
        if (!handler.sideEffects().tryReserveTell(budget, bytes)) {
            ReceiverWait wait = new ReceiverWait(() -> budget.mayOverdraw(bytes), () -> route.findWaitOfReceiver(tell));
            if (!handler.sideEffects().tryExceed(budget, bytes, wait)) {
                gateway.counters().overloads.increment();
                throw new Overloaded(tell.label()
                        + ": the memory budget has no room for more tells of running handlers; nothing was done");
            }
            handler.sideEffects().reserveTell(budget, bytes);
        }
    }

    @Override
    public RequestDelivery toPipeResult(
            Object request, RequestContext ofPipe, String trace, RequestDelivery.PipeResult epochs) {
        EntityTypeContext type = gateway.typeContext();
        return type.toDelivery(id, type.toLocalPayload(request), gateway.tellReplyTo(), null, trace)
                .withPurpose(epochs)
                .withContext(ofPipe);
    }

    @Override
    public void sendPipeResult(RequestDelivery result) {
        gateway.asks().requireRunning();
        route.sendFromHandler(result, null);
    }

    private Runnable asDeferredTell(Runnable send) {
        return sender == null ? new OutsideTell(this, send) : send;
    }

    private int register(@Nullable EntityName from) {
        return from == null ? RequestDelivery.NO_STAY : route.addSender(from);
    }

    /** A handler may also use a reference that it did not create, for example in an injected service. */
    private @Nullable EntityName findSender(@Nullable EntityBehavior holder) {
        if (holder != null) {
            return new EntityName(holder.typeName(), holder.id());
        }
        RunningEntity handling = gateway.asks().threads().handlingEntity();
        if (handling == null) {
            return null;
        }
        handling.onRequestSent();
        return new EntityName(handling.entityType(), handling.entityId());
    }

    private boolean maySend() {
        return sender == null || gateway.hasLease();
    }

    private NotOwner noLeaseException() {
        gateway.counters().fencedRequests.increment();
        return new NotOwner("An entity cannot send to " + this
                + ": this node has no valid lease, because too few members can reach it");
    }

    /**
     * Sends a deferred message. The sending handler has already returned, so a rejection can only be counted and
     * logged.
     */
    private void sendDeferred(RequestDelivery delivery) {
        if (delivery.replyTo().isFinished()) {
            return;
        }
        try {
            Activation previous = cachedActivation;
            cache(route.sendFromHandler(delivery, previous), previous);
        } catch (Overloaded | NotOwner | UnserializableMessage rejected) {
            gateway.tellReplyTo().recordDropped(String.valueOf(rejected.getMessage()));
        }
    }

    private void send(RequestDelivery delivery) {
        Activation previous = cachedActivation;
        cache(route.send(delivery, previous), previous);
    }

    private void cache(@Nullable Activation current, @Nullable Activation previous) {
        if (current != previous) {
            cachedActivation = current;
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ShardedRef<?> that
                && gateway.typeContext()
                        .typeName()
                        .equals(that.gateway.typeContext().typeName())
                && id.equals(that.id);
    }

    @Override
    public int hashCode() {
        return id.hashCode();
    }

    @Override
    public String toString() {
        return gateway.typeContext().typeName() + " [" + id + "]";
    }
}
