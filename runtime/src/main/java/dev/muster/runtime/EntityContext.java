package dev.muster.runtime;

import dev.muster.crdt.Presence;
import dev.muster.crdt.Replicated;
import dev.muster.crdt.ReplicatedData;
import dev.muster.runtime.kit.SimulatedReplication;
import dev.muster.runtime.node.NodeData;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.Request;
import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.pipe.OwnedResources;
import dev.muster.sharding.core.pipe.SelfPassivation;
import dev.muster.sharding.foundation.subscription.FollowedSource;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Gives an entity its node's replicated data, and subscriptions and resources that end with its instance.
 *
 * <pre>{@code
 * public final class Room extends Entity<Room> {
 *     private final EntityContext<Room> context = EntityContext.of(this);
 *
 *     protected void onActivate() {
 *         context.follow("members", context.replicated().presence(id()), Duration.ZERO, MembersChanged::new);
 *     }
 * }
 * }</pre>
 *
 * <p>Call its methods from the entity's handlers and from {@code onActivate}. They throw {@link IllegalStateException}
 * in the constructor, and all but {@link #replicated} do so on another thread.
 *
 * @param <E> the entity class
 */
public final class EntityContext<E extends Entity<E>> {
    private final EntityBehavior behavior;

    private EntityContext(EntityBehavior behavior) {
        this.behavior = behavior;
    }

    /** Returns the context of an entity. Its constructor may call this. */
    public static <E extends Entity<E>> EntityContext<E> of(Entity<E> entity) {
        return new EntityContext<>(EntityTypeAccess.get().behaviorOf(entity));
    }

    /** Returns the replicated data that the entity of a kit uses. It outlasts the kit's restarts. */
    public static ReplicatedData replicatedIn(EntityKit<?> kit) {
        return SimulatedReplication.dataOf(
                (SimulatedNode) EntityTypeAccess.get().hostOf(kit));
    }

    /**
     * Returns the replicated data and presence of the entity's node, which has received them before it hosts entities.
     *
     * <p>A write to them takes effect at once, even if the handler then fails or has to be repeated. To write only after
     * the entity's own write has committed, do it in {@link dev.muster.sharding.Persisted#thenRun}.
     */
    public ReplicatedData replicated() {
        Object host = behavior.hostFor("replicated()");
        return host instanceof SimulatedNode simulated
                ? SimulatedReplication.dataOf(simulated)
                : NodeData.of((ActorSystem<?>) Objects.requireNonNull(host)).get();
    }

    /**
     * Sends this entity a request for each element of a topic, a feed, a watch or any other publisher. If the publisher
     * fails, that is logged and the entity restarts, as if a handler had thrown.
     *
     * <p>Like a timer, the subscription starts when the handler has succeeded, and ends when the instance fails, moves,
     * is passivated or is erased, so start it in {@code onActivate}. An element is requested only when the previous one
     * has been handled. It counts as a use of the entity, but a silent subscription does not keep the entity active.
     *
     * @param key identifies the subscription, and replaces any other with the same key. An entity can have 1000
     * @param request converts an element to a request; it runs on the entity's thread
     */
    public <T> void follow(String key, Flow.Publisher<T> source, Function<? super T, ? extends Request<E, ?>> request) {
        follow(key, source, request, failure -> {
            throw failure instanceof RuntimeException unchecked ? unchecked : new CompletionException(failure);
        });
    }

    /**
     * Like {@link #follow(String, Flow.Publisher, Function)}, but the failure that ends the subscription becomes a
     * request, too.
     */
    public <T> void follow(
            String key,
            Flow.Publisher<T> source,
            Function<? super T, ? extends Request<E, ?>> request,
            Function<? super Throwable, ? extends Request<E, ?>> onFailure) {
        behavior.follow(
                Objects.requireNonNull(key, "key"),
                new FollowedSource<>(
                        Objects.requireNonNull(source, "source"),
                        Objects.requireNonNull(request, "request"),
                        Objects.requireNonNull(onFailure, "onFailure")));
    }

    /**
     * Like {@link #follow(String, Flow.Publisher, Function)}, for the current value of replicated data and its changes.
     * A busy entity skips to the newest value.
     */
    public <V> void follow(String key, Replicated<V> value, Function<? super V, ? extends Request<E, ?>> request) {
        Objects.requireNonNull(value, "value");
        follow(key, MergingPublisher.ofValues(value), request);
    }

    /**
     * Like {@link #follow(String, Flow.Publisher, Function)}, for the sessions of a room. The first diff lists all of
     * them, and a busy entity gets several changes in one diff. Apply a diff's {@code left} before its {@code joined}.
     *
     * @param grace hides reconnects that take less time; see {@link Presence#subscribe(Duration, Consumer)}
     */
    public void follow(
            String key,
            Presence room,
            Duration grace,
            Function<? super Presence.Diff, ? extends Request<E, ?>> request) {
        Objects.requireNonNull(room, "room");
        follow(key, MergingPublisher.ofDiffs(room, Objects.requireNonNull(grace, "grace")), request);
    }

    /** Ends the subscription with a key, if there is one. No further request comes from it. */
    public void unfollow(String key) {
        behavior.follow(Objects.requireNonNull(key, "key"), null);
    }

    /**
     * Closes a resource when this instance ends for any reason but the end of its process, even if the current handler
     * fails. Up to 1000 resources are closed in reverse order, after {@code onPassivate} and on the entity's thread.
     * What they throw is logged.
     *
     * @return the resource
     */
    public <R extends AutoCloseable> R closeOnStop(R resource) {
        OwnedResources.closeOnStop(behavior, Objects.requireNonNull(resource, "resource"));
        return resource;
    }

    /**
     * Passivates this entity once the handler has succeeded, even if it has timers or is remembered. Its next request
     * activates it again. The passivation waits for pending pipes, deferred replies and watchers, and is called off if
     * another handler runs first, so that its changes to the entity's fields are not lost.
     */
    public void passivate() {
        SelfPassivation.request(behavior);
    }
}
