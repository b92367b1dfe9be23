package dev.muster.runtime;

import dev.muster.crdt.BoundedCounters;
import dev.muster.crdt.Counters;
import dev.muster.crdt.Flags;
import dev.muster.crdt.KeyKind;
import dev.muster.crdt.Level;
import dev.muster.crdt.Maps;
import dev.muster.crdt.Presence;
import dev.muster.crdt.Registers;
import dev.muster.crdt.ReplicatedData;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.Sets;
import dev.muster.entities.foundation.subscription.EntityTopic;
import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.membership.Member;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeId;
import dev.muster.membership.marker.Internal;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.Slices;
import dev.muster.runtime.api.Api;
import dev.muster.runtime.api.ApiFeature;
import dev.muster.runtime.api.ApiHandler;
import dev.muster.runtime.config.NodeConfig;
import dev.muster.runtime.consumer.Batches;
import dev.muster.runtime.consumer.ConsumerDefinition;
import dev.muster.runtime.consumer.Consumers;
import dev.muster.runtime.consumer.EntityErasure;
import dev.muster.runtime.consumer.EventConsumer;
import dev.muster.runtime.consumer.Sender;
import dev.muster.runtime.consumer.Sql;
import dev.muster.runtime.coordination.Cells;
import dev.muster.runtime.coordination.Coordination;
import dev.muster.runtime.coordination.CoordinationFeature;
import dev.muster.runtime.coordination.Leadership;
import dev.muster.runtime.coordination.Locks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.health.Metric;
import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.node.BuilderAccess;
import dev.muster.runtime.node.NodeComponents;
import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.runtime.node.NodeMetrics;
import dev.muster.runtime.node.NodeReach;
import dev.muster.runtime.schedule.Schedule;
import dev.muster.runtime.schedule.Schedules;
import dev.muster.runtime.schedule.Singleton;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.shutdown.NodeShutdown;
import dev.muster.runtime.source.DeadLetters;
import dev.muster.runtime.source.LogRecord;
import dev.muster.runtime.source.Source;
import dev.muster.runtime.source.SourceDefinition;
import dev.muster.runtime.source.SourceLog;
import dev.muster.runtime.source.Sources;
import dev.muster.runtime.startup.NodeStartup;
import dev.muster.runtime.store.NodeStore;
import dev.muster.runtime.timeline.Timeline;
import dev.muster.runtime.view.ViewDeclarations;
import dev.muster.runtime.view.ViewFeature;
import dev.muster.runtime.web.Pages;
import dev.muster.runtime.web.Routes;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Feed;
import dev.muster.sharding.HotEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.Topic;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.Update;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * A running member of a Muster cluster, and the entry point to its entities, replicated data, locks and membership. A
 * node owns an actor system and, optionally, a small web server.
 *
 * <p>Configure a node with {@link #named}, start it with {@link Builder#start} or {@link Builder#startOrExit}, and stop
 * it with {@link #close}:
 *
 * <pre>{@code
 * try (Node node = Node.named("demo").entity(Counter.class, Counter::new).start()) {
 *     node.entity(Counter.class, "visits").await(new Counter.Add(1));
 *     node.counters().get("clicks").increment();
 * }
 * }</pre>
 *
 * <p>A node that has stopped cannot be restarted; start a new one instead. This class is thread safe.
 */
public final class Node implements ReplicatedData, AutoCloseable {
    private final NodeComponents components;
    private final NodeServices services;

    private Node(NodeComponents components) {
        this.components = components;
        this.services = components.services();
    }

    /**
     * Returns a builder for a node of the given cluster.
     *
     * @param clusterName the name of the cluster, 1 to 64 letters, digits, dots, dashes or underscores; only nodes with
     *     the same name join each other
     */
    public static Builder named(String clusterName) {
        return new Builder(clusterName);
    }

    /**
     * Returns a reference through which to send requests to an entity, on whichever node it runs. This call does not
     * activate the entity; the first request does.
     *
     * @param type an entity class that was registered with {@link Builder#entity} or {@link Builder#calls}
     * @param id the entity's id, 1 byte to 1 KiB in UTF-8
     * @throws IllegalArgumentException if the type is not registered, or the id is empty, too long or not valid Unicode
     */
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return services.sharding().entity(type, id);
    }

    /**
     * Looks up the node that owns an entity's shard, without activating the entity.
     *
     * @return a stage that completes with the owner, or with an empty value if the shard has not been allocated yet; it
     *     fails if the cluster does not reply within three seconds
     * @throws IllegalArgumentException if the type is not registered, or the id is invalid
     */
    public CompletionStage<Optional<NodeId>> where(Class<?> type, String id) {
        return services.sharding().where(type, id);
    }

    /**
     * Returns up to 128 entities of a type that receive the most messages on this node, busiest first. The rates are
     * estimated by sampling; see {@link Sharding#hot}.
     *
     * @throws IllegalArgumentException if the type is not registered
     */
    public List<HotEntity> hot(Class<?> type) {
        return services.sharding().hot(type);
    }

    /**
     * Returns up to 128 entities of a type on this node that have unanswered messages in their outbox, longest wait
     * first. See {@link Sharding#unanswered}.
     *
     * @throws IllegalArgumentException if the type is not registered
     */
    public List<UnansweredMessages> unanswered(Class<?> type) {
        return services.sharding().unanswered(type);
    }

    /**
     * Returns the stuck workflows of a type whose last attempt ran on this node, keyed by workflow id. See
     * {@link Sharding#stuck} for the limits of this list.
     *
     * @throws IllegalArgumentException if the type is not registered
     */
    public SortedMap<String, WorkflowStatus> stuck(Class<? extends Workflow<?, ?>> type) {
        return services.sharding().stuck(type);
    }

    /**
     * Returns this node's view of the shards of an entity type, ordered by shard number. Each entry has the shard's
     * owner, entity count, message rate and any hand-off in progress.
     *
     * @throws IllegalArgumentException if the type is not registered
     */
    public List<ShardView> shards(Class<?> type) {
        return services.sharding().shards(type);
    }

    /**
     * Returns the ids of the stored entities of a type, across the cluster. They are read from the store page by page,
     * without activating any entity.
     *
     * @param type an event-sourced entity, a durable entity or a workflow
     * @throws IllegalArgumentException if the type is not registered with this node or stores nothing
     */
    public EntityIds ids(Class<?> type) {
        return new EntityIds(new NodeReach(components).idsOf(type), Optional.empty());
    }

    /**
     * Returns a query over the stored events of all entities of a type, across the cluster. Use it to build a
     * projection whose offset you manage yourself; a {@linkplain Builder#consumer(String, Class, Sql) consumer} manages
     * the offset for you.
     *
     * @throws IllegalStateException if this node has no store, because it {@linkplain Builder#calls only calls}
     */
    public <E extends EventSourcedEntity<E, S, V>, S, V> EntityEvents<V> eventsOf(Class<E> type) {
        NodeStore.requireStore(services.system());
        return new EntityEvents<>(
                EventLog.of(services.system()),
                () -> NodeStore.open(services.system()).openReader(),
                services.sharding(),
                type,
                Slices.ALL);
    }

    /**
     * Returns the live events of one entity, from now or {@linkplain Feed#after(long) after a sequence number}. None is
     * missing or repeated, unless an {@link Update.Gap} reports that events were deleted or the entity was erased.
     *
     * @throws IllegalArgumentException if the type is not registered with this node, or the id is invalid
     */
    public <E extends EventSourcedEntity<E, S, V>, S, V> Feed<V> eventsOf(Class<E> type, String id) {
        return services.sharding().eventsOf(type, id);
    }

    /**
     * Returns a topic, to publish or to subscribe. A topic exists as long as it is used, and need not be declared.
     *
     * @param name from 1 byte to 1 KiB of UTF-8
     * @param type the class of the messages
     * @throws IllegalArgumentException if the name is invalid, or values of the type cannot be serialized
     * @throws IllegalStateException if the node was not started with {@link Builder#topics()}
     */
    public <T> Topic<T> topic(String name, Class<T> type) {
        return EntityTopic.of(name, type, id -> entity(TopicEntity.class, id));
    }

    /**
     * Returns a handle with which to pause, rewind or monitor an event consumer. The handle covers all shares of the
     * consumer, on whichever nodes they run.
     *
     * @param name the name under which the consumer was registered with the builder
     * @throws IllegalArgumentException if this node has no consumer with that name
     */
    public EventConsumer consumer(String name) {
        return components.feature(Consumers.class).getConsumer(name);
    }

    /**
     * Returns a handle with which to monitor, pause or repair a source, on whichever nodes its partitions run.
     *
     * @param name the name under which the source was registered with the builder
     * @throws IllegalArgumentException if this node has no source with that name
     */
    public Source source(String name) {
        return components.feature(Sources.class).getSource(name);
    }

    /**
     * Returns the query of all rows of a view, which can be narrowed, sorted, paged, counted and watched.
     *
     * @throws IllegalArgumentException if the node was started without that view
     */
    public <R> ViewQuery<R> view(View<R> view) {
        return components.feature(ViewFeature.class).views().query(view.definition());
    }

    /**
     * Returns the cluster-wide locks and semaphores, which issue fencing tokens.
     *
     * @throws IllegalStateException if the node was started without {@link Builder#coordination}
     */
    public Locks locks() {
        return coordination().locks();
    }

    /**
     * Returns the cluster-wide cells, which are stored values that support compare-and-set.
     *
     * @throws IllegalStateException if the node was started without {@link Builder#coordination}
     */
    public Cells cells() {
        return coordination().cells();
    }

    /**
     * Enters this node in a leader election. Of all nodes that call this method with the same name, one at a time runs
     * {@code subject}. The subject is started again if it fails, and on another candidate if the leader leaves or dies.
     * This method returns immediately.
     *
     * @param name the name of the election, 1 to 200 characters
     * @param subject the work to run while this node is the leader; it is started and closed on a dedicated thread
     * @return this node's candidacy; close it to resign
     * @throws IllegalStateException if this node is already a candidate for that name, is shutting down, or was started
     *     without {@link Builder#coordination}
     */
    public Leadership lead(String name, Leadership.Subject subject) {
        return coordination().lead(name, subject);
    }

    private Coordination coordination() {
        return components.feature(CoordinationFeature.class).coordination();
    }

    /**
     * Returns the replicated counters. Like all replicated data (CRDTs), a counter is updated locally at once, and the
     * update reaches the other members asynchronously.
     */
    @Override
    public Counters counters() {
        return services.crdts().counters();
    }

    /** Returns the replicated sets, which any member can change without coordination. */
    @Override
    public Sets sets() {
        return services.crdts().sets();
    }

    /** Returns the replicated registers, each of which holds a value that any member can overwrite. */
    @Override
    public Registers registers() {
        return services.crdts().registers();
    }

    /**
     * Waits asynchronously until this node's earlier writes to replicated data have reached enough members.
     *
     * @param level how many members must have the writes; {@link Level#STORED} waits until writes to
     *     {@linkplain Builder#durableKeys durable keys} are in the store
     * @param timeout how long to wait; positive and at most 100 days
     * @return a stage that completes when the level is reached; it fails with {@link dev.muster.crdt.LevelNotReached}
     *     on timeout, or immediately if the cluster has too few members
     * @throws IllegalStateException if the level is {@code STORED} and this node has no durable keys
     */
    @Override
    public CompletionStage<Void> flush(Level level, Duration timeout) {
        return services.crdts().flush(level, timeout);
    }

    /**
     * Waits asynchronously until this node has all replicated data that a session has seen on other nodes. Afterward,
     * reads on this node are at least as recent as the session's, and writes supersede what the session has seen. See
     * {@link dev.muster.crdt.Crdts#catchUp}.
     *
     * @param token the session's token, which may come from any node
     * @param timeout how long to wait; positive and at most 100 days
     * @return a stage that completes when this node has caught up; it fails with {@link dev.muster.crdt.NotCaughtUp} on
     *     timeout, or immediately if the missing data is lost
     */
    @Override
    public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
        return services.crdts().catchUp(token, timeout);
    }

    /** Returns the replicated Boolean flags. */
    @Override
    public Flags flags() {
        return services.crdts().flags();
    }

    /** Returns the replicated maps, whose values are replicated counters, sets, registers, flags or nested maps. */
    @Override
    public Maps maps() {
        return services.crdts().maps();
    }

    /** Returns the replicated counters that never fall below zero. */
    @Override
    public BoundedCounters boundedCounters() {
        return services.crdts().boundedCounters();
    }

    /**
     * Returns one page of the top-level keys of replicated data that have a value in this node's copy, in sorted order.
     *
     * @param prefix the start of the keys, or an empty string for all
     * @param after the last key of the previous page, or an empty string for the first page
     * @param limit the size of the page, 1 to 10,000. A shorter page is the last
     */
    @Override
    public List<String> keys(KeyKind kind, String prefix, String after, int limit) {
        return services.crdts().keys(kind, prefix, after, limit);
    }

    /**
     * Returns the cluster-wide presence of a topic, which tracks sessions such as those of the users in a chat room.
     * Keep the returned object if you read it often, because it caches the decoded sessions.
     *
     * @param topic the name of the topic, 1 byte to 1 KiB in UTF-8
     * @throws IllegalArgumentException if the name is empty, too long, not valid Unicode, or contains U+0000
     */
    @Override
    public Presence presence(String topic) {
        return services.crdts().presence(topic);
    }

    /** Returns this node's view of the cluster: its members, their health, and membership events. */
    public Membership membership() {
        return services.membership();
    }

    /** Returns this node's id, which is its address and a number that differs after each restart. */
    public NodeId id() {
        return self().node();
    }

    /** Returns a snapshot of this node's own membership record, with its address, status and roles. */
    public Member self() {
        return services.membership().self();
    }

    /**
     * Returns the in-memory log of recent events on this node, such as membership changes and shard moves. The
     * application may record its own events in it.
     */
    public Timeline timeline() {
        return services.timeline();
    }

    /** Returns the checks that decide the response of {@code /ready}. The application may add its own. */
    public Readiness readiness() {
        return services.readiness();
    }

    /**
     * Returns the effective settings of this node, merged from all sources at startup.
     *
     * @hidden because the Javadoc tool of Java 17 crashes on the return type
     */
    @Internal
    @SuppressWarnings("InvalidBlockTag") // Javadoc allows this tag on a method.
    public NodeSettings settings() {
        return services.settings();
    }

    /**
     * Returns the underlying Pekko actor system, for features that Muster does not cover. Do not terminate it directly;
     * call {@link #close}.
     */
    public ActorSystem<?> system() {
        return services.system();
    }

    /**
     * Returns the base URI of the node's web server, with the port that was actually bound. Its scheme is
     * {@code https} if {@code muster.web-tls.key-store} is set.
     *
     * @throws IllegalStateException if the node has no web server, because neither {@link Builder#web(int)} nor
     *     {@code muster.web-port} enabled it
     */
    public URI webAddress() {
        return components.pages().address();
    }

    /**
     * Returns this node's HTTP routes in a form that the application's own web server can serve. This works whether or
     * not the node's built-in server is enabled. Every call returns the same instance, which is closed before the node
     * leaves the cluster.
     */
    public Pages pages() {
        return components.pages().getOrCreateEmbeddedPages();
    }

    /**
     * Returns the node's HTTP API in a form that the application's own web server can serve, or an empty value if the
     * node was built without {@link Builder#api(Consumer)}.
     */
    @Internal
    public Optional<ApiHandler> apiHandler() {
        return components.feature(ApiFeature.class).handler();
    }

    /**
     * Returns the base URI of the node's own API server, such as {@code http://127.0.0.1:8090}, with the port that was
     * actually bound. If the server listens on all addresses, the host is {@code localhost}.
     *
     * @throws IllegalStateException if the node has no such server, because neither {@link Builder#api(int, Consumer)}
     *     nor {@code muster.api.port} enabled it
     */
    public URI apiAddress() {
        return components.feature(ApiFeature.class).address();
    }

    /** Returns the current values of the node's metrics, the same ones that {@code /metrics} exposes. */
    public List<Metric> metrics() {
        return NodeMetrics.read(components);
    }

    /**
     * Registers a resource to close before the node begins to leave the cluster. Use this for a source of requests,
     * such as the application's HTTP server, so that its requests in progress can still reach their entities:
     *
     * <pre>{@code
     * node.closeFirst(() -> server.stop(5));
     * }</pre>
     *
     * <p>The resources are closed when {@link #close} is called or the JVM shuts down, in reverse order of registration
     * and on a dedicated thread. Together they have 20 seconds, after which the remaining ones are closed concurrently and
     * the shutdown continues. Whatever one of them throws is logged. A resource that is registered after the shutdown has begun is closed by the
     * calling thread.
     *
     * @param resource the resource to close; it must not close this node
     */
    public void closeFirst(AutoCloseable resource) {
        components.shutdown().closeFirst(resource);
    }

    /**
     * Shuts the node down gracefully and blocks until it has stopped. The shutdown has three phases:
     *
     * <ol>
     *   <li>The node reports that it is not ready, closes the resources registered with {@link #closeFirst}, and lets
     *       its web server finish the requests in progress. This phase is limited to 20 seconds.
     *   <li>The node finishes the requests that it has accepted, or hands them off to other members with its shards.
     *       After the hand-off, a new tell throws {@code NotOwner}. This phase is limited to 50 seconds.
     *   <li>The node leaves the cluster and terminates its actor system, within another 19 seconds.
     * </ol>
     *
     * <p>A shutdown normally takes one or two seconds. This method is idempotent and may be called from any thread,
     * including a JVM shutdown hook.
     */
    @Override
    public void close() {
        components.shutdown().close();
    }

    NodeComponents components() {
        return components;
    }

    /**
     * Configures and starts a {@link Node}. Obtain a builder from {@link Node#named}.
     *
     * <pre>{@code
     * Node node = Node.named("shop")
     *         .port(7355)
     *         .seeds("127.0.0.1:7355", "127.0.0.1:7356", "127.0.0.1:7357")
     *         .entity(Cart.class, Cart::new)
     *         .web(8080)
     *         .startOrExit();
     * }</pre>
     *
     * <p>Most methods set a {@code muster.*} configuration key. A value that is set here takes precedence over system
     * properties, {@code application.conf} and environment variables. Settings are validated
     * when the node starts, so an invalid value causes a {@link StartFailure} then.
     *
     * <p>A builder is not thread safe.
     */
    public static final class Builder {
        static {
            BuilderAccess.install(
                    Builder::declarations,
                    builder -> builder.views = new ViewDeclarations(builder.views.definitions(), null));
        }

        private final Map<String, Object> values = new LinkedHashMap<>();
        private final List<String> expiringKeys = new ArrayList<>();
        private final List<EntityType<?>> hostedTypes = new ArrayList<>();
        private final List<EntityType<?>> callOnlyTypes = new ArrayList<>();
        private final List<ConsumerDefinition<?>> consumers = new ArrayList<>();
        private final List<SourceDefinition> sources = new ArrayList<>();
        private final List<Consumer<Api>> apis = new ArrayList<>();
        private final List<Singleton<?>> singletons = new ArrayList<>();
        private final List<Schedule<?>> schedules = new ArrayList<>();
        private final List<Consumer<ReadyNode>> readyCallbacks = new ArrayList<>();
        private ViewDeclarations views = ViewDeclarations.NONE;
        private BiConsumer<Node, Routes> applicationRoutes = NodeDeclarations.NO_ROUTES;
        private @Nullable TlsSettings tls;
        private @Nullable DataSource storeSource;
        private boolean hasCoordination;

        private Builder(String clusterName) {
            values.put("muster.cluster-name", clusterName);
        }

        NodeDeclarations declarations() {
            return new NodeDeclarations(
                    values,
                    tls,
                    storeSource,
                    hostedTypes,
                    callOnlyTypes,
                    consumers,
                    sources,
                    hasCoordination,
                    applicationRoutes,
                    apis,
                    views,
                    new Schedules(
                            singletons,
                            schedules,
                            Stream.concat(hostedTypes.stream(), callOnlyTypes.stream())
                                    .toList()),
                    readyCallbacks);
        }

        /**
         * Sets the address or host name at which other nodes reach this one. The node also listens on it unless
         * {@link #bind} is used. The default is 127.0.0.1; also set by {@code muster.host}.
         *
         * <p>An address beyond loopback requires {@link #tls} or {@link #insecure}.
         */
        public Builder host(String host) {
            return set("muster.host", host);
        }

        /**
         * Sets the port at which other nodes reach this one, 0 to 65535. The default, 0, picks a free port; also set by
         * {@code muster.port}.
         */
        public Builder port(int port) {
            return set("muster.port", port);
        }

        /**
         * Sets the address and port to listen on, if they differ from the advertised {@link #host} and {@link #port}.
         * Use this behind NAT or a proxy, or in a container. Also set by {@code muster.bind-host} and
         * {@code muster.bind-port}.
         *
         * @param host an address of this machine, or 0.0.0.0 for all of them; an address beyond loopback requires
         *     {@link #tls} or {@link #insecure}
         * @param port 1 to 65535, or -1 to use the advertised port; 0 picks a free port and is allowed only if the
         *     advertised port is 0, too
         */
        public Builder bind(String host, int port) {
            return set("muster.bind-host", host).set("muster.bind-port", port);
        }

        /**
         * Sets the nodes through which this node joins a cluster, or with which it forms one. Use the same list on
         * every node. With no seeds, which is the default, or with only itself as a seed, the node forms a cluster of
         * its own. Also set by {@code muster.seeds}.
         *
         * @param seeds the addresses, each as {@code host:port}
         */
        public Builder seeds(String... seeds) {
            return set("muster.seeds", List.of(seeds));
        }

        /**
         * Discovers the other nodes through the store, which needs no seeds. Unless {@link #host} is set, a node with
         * {@link #tls} uses the address from which it reaches the store. The default profile becomes
         * {@link Profile#LAN}. Also set by {@code muster.discovery.method = store}.
         */
        public Builder discoverByStore() {
            return set("muster.discovery.method", "store");
        }

        /**
         * Discovers the other nodes by resolving a DNS name periodically. This requires {@link #initialNodes} and
         * cannot be combined with {@link #seeds}. Also set by {@code muster.discovery.method = dns}, with
         * {@code muster.discovery.dns-name} and {@code muster.discovery.dns-port}.
         *
         * @param name a name that resolves to every running node, whether or not it is ready
         * @param port the cluster port of those nodes, or 0 if it is the same as this node's
         */
        public Builder discoverByDns(String name, int port) {
            return set("muster.discovery.method", "dns")
                    .set("muster.discovery.dns-name", name)
                    .set("muster.discovery.dns-port", port);
        }

        /**
         * Discovers the other nodes by reading a file periodically. This requires {@link #initialNodes} and cannot be
         * combined with {@link #seeds}. Also set by {@code muster.discovery.method = file}, with
         * {@code muster.discovery.file}.
         *
         * @param file a text file with one {@code host:port} per line, in which {@code #} starts a comment
         */
        public Builder discoverByFile(Path file) {
            return set("muster.discovery.method", "file").set("muster.discovery.file", file.toString());
        }

        /**
         * Sets how many contact points must be present to form a new cluster, 0 to 1000. Choose more than half of the
         * nodes that start together, so that a second cluster cannot form. The default, 0, means a majority of the
         * seeds, or 1 with {@link #discoverByStore}; discovery by DNS or file needs an explicit number. Also set by
         * {@code muster.initial-nodes}.
         */
        public Builder initialNodes(int count) {
            return set("muster.initial-nodes", count);
        }

        /**
         * Selects the timings of failure detection, downing and replication. The default is {@link Profile#LOCAL}; use
         * {@link Profile#LAN} for nodes on several machines, or {@link Profile#WAN} if they are far apart. All nodes of
         * a cluster must use the same profile. Also set by {@code muster.profile}.
         */
        public Builder profile(Profile profile) {
            return set("muster.profile", profile.name());
        }

        /**
         * Sets the directory of the SQLite journal, which stores the events and states of entities. All nodes of a
         * cluster on SQLite must run on one machine and use the same directory, which is created when it is needed. The
         * default is {@code muster-data} in the working directory; also set by {@code muster.data}.
         */
        public Builder data(Path directory) {
            return set("muster.data", directory.toString());
        }

        /**
         * Stores events and states in PostgreSQL 15 or later instead of SQLite, so that nodes on different machines can
         * share them. This requires the dependency {@code dev.muster:muster-postgresql}. The first node creates the
         * tables in the schema {@code muster}. Also set by {@code muster.persistence.postgresql.url}; a node that
         * already has a SQLite store also needs {@code muster.store = postgresql}.
         *
         * <p>The credentials come from the URL's parameters, or from {@code muster.persistence.postgresql.user} and
         * {@code password}.
         *
         * @param url a JDBC URL such as {@code jdbc:postgresql://db/shop}; list the primary and its standbys, as in
         *     {@code jdbc:postgresql://db1,db2/shop}, to follow a failover. A host other than loopback needs an
         *     {@code sslmode} parameter
         */
        public Builder postgresql(String url) {
            Objects.requireNonNull(url, "url");
            storeSource = null;
            return set("muster.store", "postgresql").set("muster.persistence.postgresql.url", url);
        }

        /**
         * Like {@link #postgresql(String)}, with credentials. Also set by {@code muster.persistence.postgresql.user}
         * and {@code password}. Credentials in the URL take precedence.
         *
         * @param url a JDBC URL such as {@code jdbc:postgresql://db/shop}
         * @param user the database role
         * @param password the role's password, which needs no quoting or escaping; trailing line breaks are ignored
         */
        public Builder postgresql(String url, String user, String password) {
            Objects.requireNonNull(user, "user");
            Objects.requireNonNull(password, "password");
            return postgresql(url)
                    .set("muster.persistence.postgresql.user", user)
                    .set("muster.persistence.postgresql.password", password);
        }

        /**
         * Like {@link #postgresql(String)}, but takes connections from a data source, and ignores the configured URL
         * and credentials.
         *
         * <p>The node holds up to {@code muster.persistence.postgresql.connections} connections: by default seven, or
         * ten with views. Do not share a small pool with code that keeps a connection while it waits for an entity. The
         * node never closes the data source; close it after the node.
         *
         * @param dataSource supplies connections of the official PostgreSQL driver to the primary server
         */
        public Builder postgresql(DataSource dataSource) {
            storeSource = Objects.requireNonNull(dataSource, "dataSource");
            return set("muster.store", "postgresql");
        }

        /**
         * Stores events and states in Cassandra instead of SQLite, so that nodes on different machines can share them.
         * This requires the dependency {@code dev.muster:muster-cassandra}. Also set by {@code muster.store =
         * cassandra}, with the driver's own settings under {@code datastax-java-driver}.
         *
         * @param datacenter the name of the Cassandra data center that is local to this node
         * @param servers the contact points in that data center, each as {@code host:port}
         */
        public Builder cassandra(String datacenter, String... servers) {
            return set("muster.store", "cassandra")
                    .set("datastax-java-driver.basic.load-balancing-policy.local-datacenter", datacenter)
                    .set("datastax-java-driver.basic.contact-points", List.of(servers));
        }

        /**
         * Makes replicated data durable, so that it survives a restart of the whole cluster. Data whose key starts with
         * one of the prefixes is written to the store asynchronously; {@link Node#flush} with {@link Level#STORED}
         * waits for those writes. By default no key is durable; also set by {@code muster.durable-keys}.
         *
         * @param prefixes at most 64 key prefixes of 1 to 128 bytes each; {@code *} matches all keys
         */
        public Builder durableKeys(String... prefixes) {
            return set(NodeConfig.DURABLE_KEYS, List.of(prefixes));
        }

        /**
         * Makes replicated data expire. A top-level key that starts with the prefix is deleted, on all nodes and in the
         * store, once nobody has written to it for the given time. Call this once for each prefix, up to 64 times; the
         * longest matching prefix applies. Also set by {@code muster.expiring-keys}.
         *
         * @param prefix 1 to 128 bytes; {@code *} matches all keys
         * @param timeToLive 1 second to 3650 days
         */
        public Builder expiringKeys(String prefix, Duration timeToLive) {
            expiringKeys.add(prefix + "=" + timeToLive.toMillis() + "ms");
            return set(NodeConfig.EXPIRING_KEYS, List.copyOf(expiringKeys));
        }

        /**
         * Enables the built-in web server, which serves health checks, metrics, the console and the routes of
         * {@code muster ctl}. It is off by default, and listens on loopback unless {@code muster.web-host} is set. Also
         * set by {@code muster.web-port}.
         *
         * @param port the port to listen on, or 0 to pick a free one, which {@link Node#webAddress} then returns
         */
        public Builder web(int port) {
            return set("muster.web-port", port);
        }

        /**
         * Declares an HTTP API through which callers outside the cluster send requests to entities. It is served by the
         * Spring Boot starter, through {@link Node#apiHandler}, or on {@code muster.api.port} if that is set. Several
         * calls add up.
         *
         * @param declarations exposes requests and sets the access rules; called on the starting thread
         */
        public Builder api(Consumer<Api> declarations) {
            apis.add(Objects.requireNonNull(declarations, "declarations"));
            return this;
        }

        /**
         * Declares an HTTP API as {@link #api(Consumer)} does, and serves it on a port of its own. The server listens
         * on {@code muster.api.host}, which is the loopback address by default.
         *
         * @param port the port to listen on, or 0 to pick a free one; also set by {@code muster.api.port}
         */
        public Builder api(int port, Consumer<Api> declarations) {
            return api(declarations).set("muster.api.port", port);
        }

        /**
         * Enables the built-in web server as {@link #web(int)} does, and adds the application's own routes to it. Use
         * {@link #web(int, BiConsumer)} if the handlers need the node.
         *
         * @param routes adds the routes; called on the starting thread, before the node has joined
         */
        public Builder web(int port, Consumer<Routes> routes) {
            return web(port, (node, filled) -> routes.accept(filled));
        }

        /**
         * Enables the built-in web server as {@link #web(int)} does, and adds application routes whose handlers can use
         * the node:
         *
         * <pre>{@code
         * .web(8080, (node, routes) -> routes.get("/carts/{id}", request ->
         *         WebResponse.text(node.entity(Cart.class, request.parameter("id")).await(new Cart.Show()))))
         * }</pre>
         *
         * @param routes adds the routes, and replaces any callback that was set before. It is called on the starting
         *     thread, before the node has joined. If cluster formation is abandoned and the start is retried, it is
         *     called again with a new node.
         */
        public Builder web(int port, BiConsumer<Node, Routes> routes) {
            applicationRoutes = routes;
            return web(port);
        }

        /**
         * Adds application routes as {@link #web(int, BiConsumer)} does, but takes the port from {@code muster.web-port},
         * which can differ between nodes. Without that setting, no server starts, and only {@link Node#pages}
         * serves the routes.
         */
        public Builder web(BiConsumer<Node, Routes> routes) {
            applicationRoutes = Objects.requireNonNull(routes, "routes");
            return this;
        }

        /**
         * Enables mutual TLS between nodes, which encrypts cluster traffic and admits only peers with a trusted
         * certificate. It does not apply to the web server. Off by default; also set by the keys under
         * {@code muster.tls}.
         */
        public Builder tls(TlsSettings settings) {
            tls = settings;
            return this;
        }

        /**
         * Allows unencrypted, unauthenticated cluster traffic on an address beyond loopback. Anyone who can reach the
         * port can then harm the node, so prefer {@link #tls}. Off by default; also set by {@code muster.insecure}.
         */
        public Builder insecure() {
            return set("muster.insecure", true);
        }

        /**
         * Sets the node's roles, which are labels that other members can read from {@link Member#roles}. The default is
         * none; also set by {@code muster.roles}.
         *
         * @param roles each 1 to 64 letters, digits, dots, dashes or underscores
         */
        public Builder roles(String... roles) {
            return set("muster.roles", List.of(roles));
        }

        /**
         * Registers an entity type with {@link EntitySettings#defaults}; see {@link #entity(Class, Supplier,
         * EntitySettings)}.
         */
        public <E extends Entity<E>> Builder entity(Class<E> type, Supplier<E> factory) {
            return entity(type, factory, EntitySettings.defaults());
        }

        /**
         * Registers an entity type, so that this node can host its entities and send requests to them. Register the
         * same types on all nodes that host any, here or with {@link #calls}, except during a rolling release that adds
         * or removes one.
         *
         * @param type the entity class
         * @param factory creates a new instance of exactly that class each time an entity is activated
         * @param settings the settings of this type, such as its passivation time and ask timeout
         */
        public <E extends Entity<E>> Builder entity(Class<E> type, Supplier<E> factory, EntitySettings settings) {
            return addType(new EntityType<>(type, factory, settings), hostedTypes, callOnlyTypes);
        }

        /**
         * Registers a call-only entity type with {@link EntitySettings#defaults}; see {@link #calls(Class, Supplier,
         * EntitySettings)}.
         */
        public <E extends Entity<E>> Builder calls(Class<E> type, Supplier<E> factory) {
            return calls(type, factory, EntitySettings.defaults());
        }

        /**
         * Registers an entity type that this node calls but never hosts. Requests go straight to the owner, with the
         * same guarantees as from a host. While no member hosts the type, an ask fails with
         * {@link dev.muster.sharding.NotOwner}.
         *
         * <pre>{@code
         * Node.named("shop").seeds("10.0.0.5:7355").calls(Cart.class, Cart::new).start();
         * }</pre>
         *
         * <p>A node that hosts no type needs no store, and registers only the types that it uses. A node that hosts
         * some types must register all others of the cluster with this method. Either is a full member, which counts
         * toward quorums.
         *
         * @param type the entity class
         * @param factory creates an instance of exactly that class. It is called only during startup, to read the
         *     handlers and upcasts that the constructor declares. No handler runs on this node, so the factory may pass
         *     null for dependencies that only handlers use
         * @param settings only the settings for senders apply, such as the ask timeout and the limit of held messages
         * @throws IllegalArgumentException if the type is also registered with {@link #entity}
         */
        public <E extends Entity<E>> Builder calls(Class<E> type, Supplier<E> factory, EntitySettings settings) {
            return addType(new EntityType<>(type, factory, settings), callOnlyTypes, hostedTypes);
        }

        private Builder addType(EntityType<?> added, List<EntityType<?>> to, List<EntityType<?>> others) {
            if (others.stream().anyMatch(other -> other.type() == added.type())) {
                throw new IllegalArgumentException(
                        added.type().getSimpleName()
                                + " is registered with both entity(...) and calls(...); keep entity(...) to host and call it, or calls(...) only to call it");
            }
            to.add(added);
            return this;
        }

        /**
         * Registers a consumer that reacts to the events of one entity type by sending messages to other entities. Each
         * event takes effect exactly once, even if nodes fail.
         *
         * <pre>{@code
         * .consumer("bills", Order.class, (event, to) ->
         *         to.send(Bill.class, event.event().customer(), new Bill.Add(event.event().cents())))
         * }</pre>
         *
         * <p>The events of one entity arrive in order. If the function throws, the event is retried after a backoff,
         * and the events behind it wait. Register the same consumers on all nodes.
         *
         * @param name the key under which the consumer's offsets are stored: 1 to 100 letters, digits, '_', '.' or '-'
         * @param type the entity type whose events are read, starting with the first stored event
         * @param function handles one event; it runs on the consumer's own threads and may block
         * @throws IllegalArgumentException if the name is invalid or already in use
         */
        public <E extends EventSourcedEntity<E, S, V>, S, V> Builder consumer(
                String name, Class<E> type, BiConsumer<? super EntityEvent<V>, ? super Sender> function) {
            return addConsumer(ConsumerDefinition.forEntities(name, type, function));
        }

        /**
         * Like {@link #consumer(String, Class, BiConsumer)}, for a consumer that also follows erasures. Each erasure
         * takes effect exactly once, after the entity's events and before those of a new entity with the same id.
         * {@code onEvent} receives no gap for erased events.
         *
         * <pre>{@code
         * .consumer("index", Order.class,
         *         (event, to) -> to.send(Index.class, "all", new Index.Put(event.entityId(), event.event())),
         *         (erasure, to) -> to.send(Index.class, "all", new Index.Remove(erasure.entityId())))
         * }</pre>
         *
         * @param onEvent handles one event
         * @param onErasure handles one erasure; it is called and retried like {@code onEvent}
         */
        public <E extends EventSourcedEntity<E, S, V>, S, V> Builder consumer(
                String name,
                Class<E> type,
                BiConsumer<? super EntityEvent<V>, ? super Sender> onEvent,
                BiConsumer<? super EntityErasure, ? super Sender> onErasure) {
            return addConsumer(ConsumerDefinition.<V>forEntities(name, type, onEvent, onErasure));
        }

        /**
         * Registers a consumer that projects the events of one entity type into an SQL database. The consumer's offset
         * is committed in the same transaction as its writes; see {@link Sql}.
         *
         * @param name the key under which the consumer's offsets are stored: 1 to 100 letters, digits, '_', '.' or '-'
         * @param type the entity type whose events are read, starting with the first stored event
         * @param database the database, and the code that writes an event to it and optionally handles an erasure
         * @throws IllegalArgumentException if the name is invalid or already in use
         */
        public <E extends EventSourcedEntity<E, S, V>, S, V> Builder consumer(
                String name, Class<E> type, Sql<V> database) {
            return addConsumer(ConsumerDefinition.forSql(name, type, database));
        }

        /**
         * Registers a consumer that handles the events of one entity type in batches, each event at least once; see
         * {@link Batches}.
         *
         * @param name the key under which the consumer's offsets are stored: 1 to 100 letters, digits, '_', '.' or '-'
         * @param type the entity type whose events are read, starting with the first stored event
         * @throws IllegalArgumentException if the name is invalid or already in use
         */
        public <E extends EventSourcedEntity<E, S, V>, S, V> Builder consumer(
                String name, Class<E> type, Batches<V> batches) {
            return addConsumer(ConsumerDefinition.forBatches(name, type, batches));
        }

        /**
         * Registers a consumer that calls a function at least once for each event of one entity type, for example to
         * notify an external system. An event is retried if the returned stage fails, and may be redelivered after a
         * node failure or a shard move. {@link EntityEvent#key} is the same on every delivery, so it can serve as an
         * idempotency key.
         *
         * @param name the key under which the consumer's offsets are stored: 1 to 100 letters, digits, '_', '.' or '-'
         * @param type the entity type whose events are read, starting with the first stored event
         * @param function handles one event, and returns a stage that completes when it is done
         * @throws IllegalArgumentException if the name is invalid or already in use
         */
        public <E extends EventSourcedEntity<E, S, V>, S, V> Builder consumer(
                String name, Class<E> type, Function<? super EntityEvent<V>, ? extends CompletionStage<?>> function) {
            return addConsumer(ConsumerDefinition.forFunction(name, type, function));
        }

        /**
         * Like {@link #consumer(String, Class, Function)}, for a consumer that also follows erasures. Each erasure is
         * delivered at least once, after the entity's events and never after an event of a new entity with the same id.
         * {@code onEvent} receives no gap for erased events.
         *
         * <pre>{@code
         * .consumer("search", Order.class,
         *         event -> search.add(event.entityId(), event.key(), event.event()),
         *         erasure -> search.deleteAll(erasure.entityId()))
         * }</pre>
         *
         * @param onEvent handles one event, and returns a stage that completes when it is done
         * @param onErasure handles one erasure; it is called and retried like {@code onEvent}
         */
        public <E extends EventSourcedEntity<E, S, V>, S, V> Builder consumer(
                String name,
                Class<E> type,
                Function<? super EntityEvent<V>, ? extends CompletionStage<?>> onEvent,
                Function<? super EntityErasure, ? extends CompletionStage<?>> onErasure) {
            return addConsumer(ConsumerDefinition.<V>forFunction(name, type, onEvent, onErasure));
        }

        private Builder addConsumer(ConsumerDefinition<?> consumer) {
            if (consumers.stream().anyMatch(other -> other.name().equals(consumer.name()))) {
                throw new IllegalArgumentException("there are two consumers with the name [" + consumer.name() + "]");
            }
            consumers.add(consumer);
            return this;
        }

        /**
         * Registers a source, which turns the records of a partitioned log into messages to entities. Each record takes
         * effect exactly once, and those of one partition reach each entity in order, even if nodes fail.
         *
         * <pre>{@code
         * .source("payments", Kafka.topic("payments", settings).from(Start.EARLIEST),
         *         (record, to) -> to.send(Account.class, record.key(), parse(record.value())))
         * }</pre>
         *
         * <p>If the function throws, its partition stalls at that record, which is retried after a backoff. A message
         * that its receiver rejects is logged and counted. Register the same sources on all nodes.
         *
         * @param name the key under which the positions are stored: 1 to 100 letters, digits, '_', '.' or '-'
         * @param function handles one record. It runs on the source's own threads and may block for up to a minute. It
         *     can run more than once for a record, so it must have no effects other than its messages
         * @throws IllegalArgumentException if the name is invalid or already in use
         */
        public Builder source(String name, SourceLog log, BiConsumer<? super LogRecord, ? super Sender> function) {
            return addSource(new SourceDefinition(name, log, function, null));
        }

        /**
         * Like {@link #source(String, SourceLog, BiConsumer)}, for a source that passes unreadable and rejected records
         * to dead letters and continues.
         */
        public Builder source(
                String name,
                SourceLog log,
                BiConsumer<? super LogRecord, ? super Sender> function,
                DeadLetters deadLetters) {
            return addSource(
                    new SourceDefinition(name, log, function, Objects.requireNonNull(deadLetters, "deadLetters")));
        }

        private Builder addSource(SourceDefinition source) {
            if (sources.stream().anyMatch(other -> other.name().equals(source.name()))) {
                throw new IllegalArgumentException("there are two sources with the name [" + source.name() + "]");
            }
            sources.add(source);
            return this;
        }

        /**
         * Keeps one entity active for as long as a node with this declaration runs. It starts without a request, is never
         * passivated, and starts on another node when its own fails. Begin its work in {@code onActivate}. An erased
         * singleton starts again from its initial state.
         *
         * @param type an entity type that this node hosts
         * @throws IllegalArgumentException if the id is not valid
         */
        public <E extends Entity<E>> Builder singleton(Class<E> type, String id) {
            singletons.add(new Singleton<>(type, id));
            return this;
        }

        /**
         * Sends a request to an entity at each occurrence of a cron expression, once for the whole cluster.
         *
         * <pre>{@code
         * .schedule("nightly", "0 3 * * *", ZoneId.of("Europe/Paris"), Ranking.class, "all", new Ranking.Reset())
         * }</pre>
         *
         * <p>A stored entity gets the request exactly once, as an outbox message, and any other at most once. If the
         * whole cluster was down for one or more occurrences, the request is sent once when it is back. A release can
         * change or remove the schedule. The node needs a store, and must host at least one entity type.
         *
         * <p>A workflow runs only once for each id, so start one with {@link #schedule(CronSchedule)}.
         *
         * @param name the key under which the progress is stored: 1 to 100 letters, digits, '_', '.' or '-'
         * @param cron as for a recurring reminder
         * @param type an entity type that this node hosts or calls
         * @throws IllegalArgumentException if the name is invalid or in use, or the cron expression or the id is invalid
         */
        public <E extends Entity<E>> Builder schedule(
                String name, String cron, ZoneId zone, Class<E> type, String id, Request<E, ?> request) {
            return addSchedule(Schedule.fixed(name, cron, zone, type, id, request));
        }

        /**
         * Like {@link #schedule(String, String, ZoneId, Class, String, Request)}, for a schedule that computes its
         * entity id and request from each occurrence, and can do without a backlog.
         *
         * @throws IllegalArgumentException if the name is in use
         */
        public Builder schedule(CronSchedule schedule) {
            return addSchedule(schedule.definition());
        }

        private Builder addSchedule(Schedule<?> schedule) {
            if (schedules.stream().anyMatch(other -> other.name().equals(schedule.name()))) {
                throw new IllegalArgumentException("there are two schedules with the name [" + schedule.name() + "]");
            }
            schedules.add(schedule);
            return this;
        }

        /**
         * Adds a view of an entity type that this node hosts. Its rows are kept in the node's store, or in the
         * {@link #viewDatabase} if that is Cassandra. The node is not {@linkplain Node#readiness ready} until the view
         * has been built.
         *
         * @throws IllegalArgumentException if another view has the same name
         */
        public Builder view(View<?> view) {
            views = views.with(view.definition());
            return this;
        }

        /**
         * Sets the PostgreSQL database in which a cluster on Cassandra keeps the rows of its views. All nodes need the
         * same one. The other stores keep the rows themselves.
         */
        public Builder viewDatabase(DataSource dataSource) {
            views = views.withDatabase(Objects.requireNonNull(dataSource, "dataSource"));
            return this;
        }

        /**
         * Enables {@linkplain Node#locks locks}, {@linkplain Node#lead leader election} and {@linkplain Node#cells
         * cells}, which are off by default. Their state is persistent, so the node opens its store and joins only nodes
         * that share that store.
         */
        public Builder coordination() {
            hasCoordination = true;
            return this;
        }

        /**
         * Enables {@linkplain Node#topic topics}. They are spread over the nodes that enable them, like the entities of
         * one more type, and need no store. A node that {@linkplain #calls only calls} uses the topics of the hosts.
         * Off by default.
         */
        public Builder topics() {
            return hostedTypes.stream().anyMatch(type -> type.type() == TopicEntity.class)
                    ? this
                    : entity(TopicEntity.class, TopicEntity::new);
        }

        /**
         * Adds code that runs once on each node, when the node is first {@linkplain Node#readiness ready}. It runs again
         * when a node is restarted, so give its requests an idempotency key or make them idempotent.
         *
         * <pre>{@code
         * builder.onReady(node -> node.entity(Catalog.class, "main").await(new Catalog.LoadIfEmpty()));
         * }</pre>
         *
         * <p>Each callback runs on a thread that it may block, and {@link #start} does not wait for it. If it throws,
         * that is logged and the node keeps serving. The test kits run it on each of their nodes too; in an
         * {@link ApplicationKit}, callbacks run one at a time on the test's thread, and have to return.
         */
        public Builder onReady(Consumer<ReadyNode> callback) {
            readyCallbacks.add(Objects.requireNonNull(callback, "callback"));
            return this;
        }

        /**
         * Sets the number of shards per entity type, 1 to 4096. The default is 256; also set by {@code muster.shards}.
         * All nodes must use the same number. The store records it at the first start, and a node with a different
         * number fails to start.
         */
        public Builder shards(int shards) {
            return set("muster.shards", shards);
        }

        /**
         * Sets this node's share of the shards relative to other nodes, 1 to 100. A node with weight 2 hosts twice as
         * many shards as a node with weight 1. The default is 1; also set by {@code muster.weight}.
         */
        public Builder weight(int weight) {
            return set("muster.weight", weight);
        }

        /**
         * Sets the node's failure zone, such as a rack or a data center. Shards are spread across zones in proportion
         * to the total weight of each zone's nodes. The default is none; also set by {@code muster.zone}.
         *
         * @param zone up to 64 letters, digits, dots, dashes or underscores
         */
        public Builder zone(String zone) {
            return set("muster.zone", zone);
        }

        /**
         * Sets any settings by key, including those that have no builder method of their own. A later value for a key
         * replaces an earlier one.
         *
         * <pre>{@code
         * .settings(Map.of("muster.moves-at-once", 40))
         * }</pre>
         *
         * <p>The start fails if a key under {@code muster} does not exist. These settings override
         * {@code application.conf}, also for Pekko's keys. The node reports a Pekko key that it has to set itself.
         *
         * @param settings values by full key; each is a string, number, Boolean or duration, or a list of them
         */
        public Builder settings(Map<String, ?> settings) {
            values.putAll(settings);
            return this;
        }

        /**
         * Sets how long the node tries to join or form a cluster before its start fails, 1 second to 10 minutes. The
         * default is 60 seconds, or 3 minutes with {@link Profile#WAN}; also set by {@code muster.join-timeout}.
         */
        public Builder joinTimeout(Duration timeout) {
            return set("muster.join-timeout", timeout);
        }

        /**
         * Starts the node and blocks until it has joined or formed a cluster and is up. Before it joins, the node
         * validates its settings and checks its ports, TLS files and store.
         *
         * <p>If the node is downed later, it logs a warning and stops for good, but its process keeps running. See
         * {@link #startOrExit}.
         *
         * @return the running node, which the caller must {@linkplain Node#close close}
         * @throws StartFailure if the node cannot start; everything that was opened has been closed again
         */
        public Node start() {
            Node node = NodeStartup.start(declarations(), Node::new);
            NodeShutdown.warnWhenDowned(node.system());
            return node;
        }

        /**
         * Starts the node like {@link #start}, and exits the JVM if the node cannot start or cannot continue. Use this
         * in a process that exists only to run the node, under a supervisor that restarts it. The exit codes are:
         *
         * <ul>
         *   <li>2 if the node fails to start;
         *   <li>4 if the node stops without having been closed, for example because the cluster removed it or it can
         *       reach too few members, or because PostgreSQL has lost acknowledged writes;
         *   <li>0 after an operator has drained the node with {@code muster ctl drain}.
         * </ul>
         *
         * <p>The reason is printed to standard error as one line. The stack trace of a failed start is printed only if
         * {@code muster.stacktrace} is true.
         *
         * @return the running node
         */
        public Node startOrExit() {
            return NodeStartup.startOrExit(declarations(), Node::new);
        }

        private Builder set(String key, Object value) {
            return settings(Collections.singletonMap(key, value));
        }
    }
}
