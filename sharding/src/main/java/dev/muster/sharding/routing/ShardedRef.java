package dev.muster.sharding.routing;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.Addressee;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.entity.Activation;
import dev.muster.sharding.observation.Activity;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.DeliveryKey;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.PendingAsk;
import dev.muster.sharding.request.RequestKey;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Reaches an entity by the way to its shard. Thread safe. */
public final class ShardedRef<E extends Entity<E>> implements EntityRef<E>, Addressee {
    private static final Duration LONGEST = Duration.ofHours(1);

    private final Region region;
    private final ShardPath path;
    private final String id;
    /** The entity that uses it, if one does: it sends nothing without a lease, as it may live elsewhere already. */
    private final @Nullable EntityBehavior sender;
    /** Where the last message went, if the entity is on this node: it saves the search. */
    private volatile @Nullable Activation known;

    private ShardedRef(Region region, String id, @Nullable EntityBehavior sender) {
        this.region = region;
        this.path = region.path(id);
        this.id = id;
        this.sender = sender;
    }

    /** Reaches an entity of a region's type, for whoever is no entity. */
    public static <E extends Entity<E>> ShardedRef<E> ofNode(Region region, String id) {
        return new ShardedRef<>(region, id, null);
    }

    /** Reaches an entity of a region's type, for the entity {@code sender}, which may hold its messages back. */
    public static <E extends Entity<E>> ShardedRef<E> ofEntity(Region region, String id, EntityBehavior sender) {
        return new ShardedRef<>(region, id, sender);
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request) {
        return ask(request, region.hosting().settings().askTimeout());
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        requireUsable(timeout);
        Activity activity = region.observer().ask(id, request.getClass());
        return ask(request, timeout, null, Activity.contextOf(activity), activity);
    }

    @Override
    public <R> R await(Request<E, R> request) {
        checkWait();
        return EntityRef.super.await(request);
    }

    /** Fails before anything is sent if an entity is about to wait for its own reply. */
    void checkWait() {
        IllegalStateException deadlock =
                region.node().asks().threads().checkWait(region.hosting().typeName(), id);
        if (deadlock != null) {
            throw deadlock;
        }
    }

    @Override
    public OnceRef<E> once(String key, Instant firstTried) {
        return new KeyedRef<>(this, region, new RequestKey(key, firstTried.toEpochMilli()));
    }

    @Override
    public EntityName name() {
        return new EntityName(region.hosting().typeName(), id);
    }

    @Override
    public Encoded encoded(Object request) {
        region.protocol().requireRemembers();
        region.hosting().requireFence();
        Encoded present = region.hosting().encoded(request);
        return region.hosting().rollout().request(region.protocol(), request, present);
    }

    @Override
    public void requireReadable(String senderType, Encoded request) {
        region.hosting()
                .rollout()
                .requireReadableRequest(senderType, region.hosting().typeName(), request);
    }

    /** One of the attempts of a request that runs once; together they are one activity. */
    <R> CompletionStage<R> attempt(Request<E, R> request, Duration timeout, DeliveryKey key, String trace) {
        return ask(request, timeout, key, trace, null);
    }

    private static void requireUsable(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException("timeout must be positive and at most " + LONGEST + ", was " + timeout);
        }
    }

    private static <R> CompletionStage<R> unsent(EntityException why, @Nullable Activity activity) {
        if (activity != null) {
            activity.end(why);
        }
        return CompletableFuture.failedFuture(why);
    }

    private <R> CompletionStage<R> ask(
            Request<E, R> request,
            Duration timeout,
            @Nullable DeliveryKey key,
            String trace,
            @Nullable Activity activity) {
        if (!maySend()) {
            return unsent(withoutLease(), activity);
        }
        Object payload;
        try {
            payload = region.hosting().payload(request);
        } catch (UnserializableMessage unserializable) {
            return unsent(unserializable, activity);
        }
        PendingAsk<R> pending = region.node().asks().open(region, id, request.getClass(), timeout, activity);
        if (!pending.isGivenUp()) {
            Delivery delivery = new Delivery(region.hosting().typeName(), id, payload, pending, key, trace);
            pending.sends(delivery);
            if (sender == null) {
                send(delivery);
            } else {
                hold(sender, delivery, pending);
            }
        }
        return pending;
    }

    private void hold(EntityBehavior from, Delivery delivery, PendingAsk<?> pending) {
        Runnable message = () -> leave(delivery);
        if (from.holds(message)) {
            pending.beforeWaiting(() -> from.awaits(message));
        } else {
            send(delivery);
        }
    }

    @Override
    public void tell(Request<E, ?> request) {
        if (!maySend()) {
            throw withoutLease();
        }
        Object payload = region.hosting().payload(request);
        String trace = region.observer().tell(id, request.getClass());
        Delivery delivery = new Delivery(region.hosting().typeName(), id, payload, region.told(), null, trace);
        if (sender == null || !sender.holds(() -> leave(delivery))) {
            send(delivery);
        }
    }

    private boolean maySend() {
        return sender == null || region.node().lease().isValid();
    }

    private NotOwner withoutLease() {
        region.node().tallies().fenced.increment();
        return new NotOwner("an entity sends nothing to " + this + " now: too few members hear this node");
    }

    /** Sends what was held back. Its handler is over, so nobody hears that it was refused. */
    private void leave(Delivery delivery) {
        if (delivery.replyTo().isGivenUp()) {
            return;
        }
        try {
            send(delivery);
        } catch (Overloaded | UnserializableMessage refused) {
            region.told().dropped(refused);
        }
    }

    private void send(Delivery delivery) {
        Activation before = known;
        Activation now = path.send(delivery, before);
        if (now != before) {
            known = now;
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ShardedRef<?> that
                && region.hosting().typeName().equals(that.region.hosting().typeName())
                && id.equals(that.id);
    }

    @Override
    public int hashCode() {
        return id.hashCode();
    }

    @Override
    public String toString() {
        return region.hosting().typeName() + " [" + id + "]";
    }
}
