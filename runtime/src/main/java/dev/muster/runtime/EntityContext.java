package dev.muster.runtime;

import dev.muster.crdt.Presence;
import dev.muster.crdt.Replicated;
import dev.muster.crdt.ReplicatedData;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.foundation.subscription.FollowedSource;
import dev.muster.entities.pipe.OwnedResources;
import dev.muster.entityapi.spi.ApiAccess;
import dev.muster.runtime.kit.SimulatedReach;
import dev.muster.runtime.kit.SimulatedReplication;
import dev.muster.runtime.kit.StubbedReads;
import dev.muster.runtime.node.NodeData;
import dev.muster.runtime.node.Reach;
import dev.muster.runtime.view.StubbedViews;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Feed;
import dev.muster.sharding.Request;
import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.sharding.testkit.KitHost;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * Gives an entity or a workflow what its node reaches: replicated data, other entities' events, views and ids. It also
 * holds the subscriptions and resources that end with the entity's instance.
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
 * in the constructor. Only {@link #replicated}, {@link #eventsOf}, {@link #view} and {@link #ids} also work on another
 * thread, such as that of {@code pipeBlocking} or of a workflow's {@code callBlocking}.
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
        return new EntityContext<>(EntityTypeAccess.behaviorOf(entity));
    }

    /** Returns the replicated data that the entity of a kit uses. It outlasts the kit's restarts. */
    public static ReplicatedData replicatedIn(EntityKit<?> kit) {
        return SimulatedReplication.dataOf(nodeOf(kit));
    }

    /**
     * Appends an event to those that the entity of a kit gets from {@link #eventsOf}. Like the other
     * given data, it outlasts the kit's restarts, and reaches a subscription during the next call of the kit.
     */
    public static <T extends EventSourcedEntity<T, S, V>, S, V> void givenEvent(
            EntityKit<?> kit, Class<T> type, String id, V event) {
        StubbedReads.of(nodeOf(kit)).addEvent(type, id, Objects.requireNonNull(event, "event"));
    }

    /**
     * Sets the row that the entity of a kit finds in a {@link #view} for an entity id. Views start empty.
     *
     * @param row null removes the row
     */
    public static <R> void givenRow(EntityKit<?> kit, View<R> view, String id, @Nullable R row) {
        StubbedViews.of(nodeOf(kit)).setRow(view.definition(), id, row);
    }

    /** Sets the {@link #ids} that the entity of a kit finds for a type. By default there are none. */
    public static void givenIds(EntityKit<?> kit, Class<? extends Entity<?>> type, Collection<String> ids) {
        StubbedReads.of(nodeOf(kit)).setIds(type, ids);
    }

    private static SimulatedNode nodeOf(EntityKit<?> kit) {
        return ((KitHost<?>) ApiAccess.get().runtimeOf(kit)).lastingNode();
    }

    /**
     * Returns the replicated data and presence of the entity's node, which has received them before it hosts entities.
     *
     * <p>A handler's writes to them take effect after its own write has committed, and not at all if it fails. The handler
     * itself reads them at once. Writes in {@code thenRun}, in {@code onActivate} and on other threads are not held.
     */
    public ReplicatedData replicated() {
        return reach("replicated()").replicated();
    }

    /**
     * Returns the live events of an entity, as {@link Node#eventsOf(Class, String)} does. Pass the feed to
     * {@link #follow(String, Flow.Publisher, Function) follow}. To miss none while this entity is inactive, store the
     * position of each update, and follow the feed {@linkplain Feed#after(long) after it}.
     *
     * @throws IllegalArgumentException if the type is not registered with this node, or the id is invalid
     */
    public <T extends EventSourcedEntity<T, S, V>, S, V> Feed<V> eventsOf(Class<T> type, String id) {
        return reach("eventsOf(...)").eventsOf(type, id);
    }

    /**
     * Returns the query of all rows of a view, as {@link Node#view} does. Pass the stage of a page to {@code pipe} or to a
     * workflow's {@code call}, and a watch to {@link #follow(String, Flow.Publisher, Function) follow}.
     *
     * @throws IllegalArgumentException if the node was started without that view
     */
    public <R> ViewQuery<R> view(View<R> view) {
        return reach("view(...)").query(view.definition());
    }

    /**
     * Returns the ids of the stored entities of a type, as {@link Node#ids} does. Reading them blocks, so do that in
     * {@code pipeBlocking} or in a workflow's {@code callBlocking}.
     *
     * @throws IllegalArgumentException if the type is not registered with this node or stores nothing
     */
    public EntityIds ids(Class<? extends Entity<?>> type) {
        return new EntityIds(reach("ids(...)").idsOf(type), Optional.empty());
    }

    private Reach reach(String method) {
        Object host = behavior.hostFor(method);
        return host instanceof SimulatedNode simulated
                ? SimulatedReach.of(simulated)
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
        follow(key, source, request, EntityContext::rethrow);
    }

    private static <E extends Entity<E>> Request<E, ?> rethrow(Throwable failure) {
        throw failure instanceof RuntimeException unchecked ? unchecked : new CompletionException(failure);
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
                        Objects.requireNonNull(onFailure, "onFailure"),
                        EntityContext::isBaseline));
    }

    /** The first element of a subscription describes the present, unless it reports that somebody is there. */
    private static boolean isBaseline(Object first) {
        return !(first instanceof Presence.Diff diff) || diff.isEmpty();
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
        behavior.requestPassivation();
    }
}
