package dev.muster.runtime;

import dev.muster.crdt.BoundedCounters;
import dev.muster.crdt.Counters;
import dev.muster.crdt.Flags;
import dev.muster.crdt.Level;
import dev.muster.crdt.Maps;
import dev.muster.crdt.Presence;
import dev.muster.crdt.Registers;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.Sets;
import dev.muster.membership.Member;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeId;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.Slices;
import dev.muster.runtime.config.NodeConfig;
import dev.muster.runtime.consumer.ConsumerDefinition;
import dev.muster.runtime.consumer.EventConsumer;
import dev.muster.runtime.consumer.Sender;
import dev.muster.runtime.consumer.Sql;
import dev.muster.runtime.coordination.Cells;
import dev.muster.runtime.coordination.Coordination;
import dev.muster.runtime.coordination.Leadership;
import dev.muster.runtime.coordination.Locks;
import dev.muster.runtime.health.Metric;
import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.node.NodeComponents;
import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.runtime.node.NodeMetrics;
import dev.muster.runtime.startup.NodeStartup;
import dev.muster.runtime.timeline.Timeline;
import dev.muster.runtime.web.Pages;
import dev.muster.runtime.web.Routes;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.HotEntity;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * One member of a cluster: entities, replicated data, membership and a small web server, started by one call and closed by
 * another. Thread safe.
 *
 * <pre>{@code
 * try (Node node = Node.named("demo").seeds("127.0.0.1:17355").entity(Counter.class, Counter::new).start()) {
 *     node.entity(Counter.class, "visits").ask(new Counter.Add(1));
 *     node.counters().get("clicks").increment();
 * }
 * }</pre>
 */
public final class Node implements AutoCloseable {
    private final NodeComponents components;

    private Node(NodeComponents components) {
        this.components = components;
    }

    /**
     * Begins a node of the cluster {@code clusterName}.
     *
     * @param clusterName only nodes of one name join each other: 1 to 64 letters, digits, dots, dashes
     */
    public static Builder named(String clusterName) {
        return new Builder(clusterName);
    }

    /**
     * A reference to one entity, wherever it lives.
     *
     * @throws IllegalArgumentException if this node was not started with the type, or the id is not usable
     */
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return components.sharding().entity(type, id);
    }

    /** The node that hosts an entity or would host it; empty if its shard has no host yet. Does not start the entity. */
    public CompletionStage<Optional<NodeId>> where(Class<?> type, String id) {
        return components.sharding().where(type, id);
    }

    /** The entities of a type that get the most messages on this node, hottest first; see {@link Sharding#hot}. */
    public List<HotEntity> hot(Class<?> type) {
        return components.sharding().hot(type);
    }

    /** The entities of a type on this node whose stored messages wait for their answers; see {@link Sharding#unanswered}. */
    public List<UnansweredMessages> unanswered(Class<?> type) {
        return components.sharding().unanswered(type);
    }

    /** The workflows of a type that are stuck on this node, by their ids; see {@link Sharding#stuck}. */
    public SortedMap<String, WorkflowStatus> stuck(Class<? extends Workflow<?, ?>> type) {
        return components.sharding().stuck(type);
    }

    /** The shards of a type as this node sees them: owners, entities, rates, hand-offs under way. */
    public List<ShardView> shards(Class<?> type) {
        return components.sharding().shards(type);
    }

    /** What all entities of a type have stored, wherever they live, to build views from it; see {@link EntityEvents}. */
    public <E extends EventSourcedEntity<E, S, V>, S, V> EntityEvents<V> eventsOf(Class<E> type) {
        return new EntityEvents<>(EventLog.of(components.system()), components.sharding(), type, Slices.ALL);
    }

    /**
     * A consumer of events, to pause it, set it back, or see how it is doing, wherever its shares are.
     *
     * @throws IllegalArgumentException if this node was not started with it
     */
    public EventConsumer consumer(String name) {
        return components.consumers().getConsumer(this, name);
    }

    /** Locks and semaphores with fencing tokens. Needs {@link Builder#coordination}. */
    public Locks locks() {
        return coordination().locks();
    }

    /** Stored values with compare-and-set. Needs {@link Builder#coordination}. */
    public Cells cells() {
        return coordination().cells();
    }

    /**
     * Runs a subject on exactly one of the nodes that call this with the same name, and starts it again when it fails or its node goes. Returns at once.
     * Needs {@link Builder#coordination}.
     *
     * @param name 1 to 200 characters
     * @throws IllegalStateException if this node is a candidate for that name already, or stops
     */
    public Leadership lead(String name, Leadership.Subject subject) {
        return coordination().lead(name, subject);
    }

    private Coordination coordination() {
        Coordination coordination = components.coordination();
        if (coordination == null) {
            throw new IllegalStateException(
                    "locks, leaders and cells need a store that all nodes share: start each node with coordination(),"
                            + " and with the same data(...) or cassandra(...)");
        }
        return coordination;
    }

    /** Replicated counters: written here at once, seen elsewhere soon. */
    public Counters counters() {
        return components.crdts().counters();
    }

    /** Replicated sets. */
    public Sets sets() {
        return components.crdts().sets();
    }

    /** Replicated registers. */
    public Registers registers() {
        return components.crdts().registers();
    }

    /**
     * Ends when enough members have all the replicated data that this node has written so far; fails with {@link
     * dev.muster.crdt.LevelNotReached} if they do not say so in time.
     */
    public CompletionStage<Void> flush(Level level, Duration timeout) {
        return components.crdts().flush(level, timeout);
    }

    /**
     * Ends when this node has seen all that a session has seen elsewhere, so that what is written then is written over it; see {@link
     * dev.muster.crdt.Crdts#catchUp}.
     */
    public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
        return components.crdts().catchUp(token, timeout);
    }

    /** Replicated flags. */
    public Flags flags() {
        return components.crdts().flags();
    }

    /** Replicated maps, whose values are replicated counters, sets, registers, flags and maps. */
    public Maps maps() {
        return components.crdts().maps();
    }

    /** Replicated counters that never fall below zero. */
    public BoundedCounters boundedCounters() {
        return components.crdts().boundedCounters();
    }

    /** Who is present on one topic. */
    public Presence presence(String topic) {
        return components.crdts().presence(topic);
    }

    /** The cluster as this node sees it. */
    public Membership membership() {
        return components.membership();
    }

    /** This node as a member. */
    public Member self() {
        return components.membership().self();
    }

    /** What has happened on this node; applications may record, too. */
    public Timeline timeline() {
        return components.recorder().timeline();
    }

    /** Conditions under which {@code /ready} says so; applications may add their own. */
    public Readiness readiness() {
        return components.readiness();
    }

    /** What the node was started with. */
    public NodeSettings settings() {
        return components.settings();
    }

    /** The actor system underneath, for what Muster does not cover. Stop the node by {@link #close}, not through this. */
    public ActorSystem<?> system() {
        return components.system();
    }

    /**
     * Where the node serves its pages.
     *
     * @throws IllegalStateException if it serves none, as neither {@code web} nor {@code muster.web-port} was set
     */
    public URI webAddress() {
        return components.pages().address();
    }

    /**
     * The pages of this node, for a web server of the application to serve, whether or not the node has a server of its own. They are closed before the
     * node leaves.
     */
    public Pages pages() {
        return components.pages().getOrCreateEmbeddedPages(this);
    }

    /** What the node counts and measures, as {@code /metrics} shows it. */
    public List<Metric> metrics() {
        return NodeMetrics.read(components);
    }

    /**
     * Has {@code resource}, such as the application's own server, closed before the node begins to leave, by {@link #close} or as the JVM ends. So what it
     * is still doing gets its answers. The last one added is closed first; none may close the node. Together they have twenty seconds.
     */
    public void closeFirst(AutoCloseable resource) {
        components.shutdown().closeFirst(resource);
    }

    /**
     * Lets its {@linkplain #closeFirst callers} and pages finish. Then hands the entities over, leaves the cluster and stops, within 25
     * seconds. Any thread may call this, also a shutdown hook; each call returns once the node has stopped.
     */
    @Override
    public void close() {
        components.shutdown().close();
    }

    Sharding sharding() {
        return components.sharding();
    }

    /** Collects what a node is started with. What is not set here comes from the other sources: see {@link NodeSettings}. */
    public static final class Builder {
        private NodeDeclarations declarations;

        private Builder(String clusterName) {
            declarations =
                    NodeDeclarations.empty().withSettings(Collections.singletonMap("muster.cluster-name", clusterName));
        }

        /** The address to be known by, and to listen at unless {@link #bind} says another. */
        public Builder host(String host) {
            return set("muster.host", host);
        }

        /** The port for members; 0 takes a free one. */
        public Builder port(int port) {
            return set("muster.port", port);
        }

        /**
         * The address and the port at which the node listens, where they are not those by which the others know it: behind a
         * translation of addresses, in a container, behind a proxy.
         *
         * @param host an address of this machine, or 0.0.0.0 for all; beyond loopback it needs {@link #tls} or
         *     {@link #insecure}
         * @param port 1 to 65535, or 0 if {@link #port} is 0 as well; -1 stands for {@link #port}
         */
        public Builder bind(String host, int port) {
            return set("muster.bind-host", host).set("muster.bind-port", port);
        }

        /**
         * Nodes to join through or to form a cluster with, as {@code host:port}; none, or only this node, lets this node
         * form a cluster of its own.
         */
        public Builder seeds(String... seeds) {
            return set("muster.seeds", List.of(seeds));
        }

        /** Finds nodes by the addresses of a name instead of by seeds. */
        public Builder discoverByDns(String name, int port) {
            return set("muster.discovery.method", "dns")
                    .set("muster.discovery.dns-name", name)
                    .set("muster.discovery.dns-port", port);
        }

        /** Finds nodes by a file with one {@code host:port} a line instead of by seeds. */
        public Builder discoverByFile(Path file) {
            return set("muster.discovery.method", "file").set("muster.discovery.file", file.toString());
        }

        /** How many contact points must be there before they form a cluster. */
        public Builder initialNodes(int count) {
            return set("muster.initial-nodes", count);
        }

        /** How fast the network is. */
        public Builder profile(Profile profile) {
            return set("muster.profile", profile.name());
        }

        /** The folder of the file in which the nodes of one machine keep events and states. */
        public Builder data(Path directory) {
            return set("muster.data", directory.toString());
        }

        /**
         * Keeps events and states in Cassandra, so that nodes on any machine share them.
         *
         * @param datacenter Cassandra's name for the data center of this node
         * @param servers some of the servers there, as {@code host:port}
         */
        public Builder cassandra(String datacenter, String... servers) {
            return set("muster.store", "cassandra")
                    .set("datastax-java-driver.basic.load-balancing-policy.local-datacenter", datacenter)
                    .set("datastax-java-driver.basic.contact-points", List.of(servers));
        }

        /**
         * Keeps the replicated data whose keys begin with one of these in the store, so that they outlive the cluster. They are written behind;
         * {@link Node#flush} with {@link Level#STORED} waits for that.
         *
         * @param prefixes at most 64, of 1 to 128 bytes each; {@code *} stands for all keys
         */
        public Builder durableKeys(String... prefixes) {
            return set(NodeConfig.DURABLE_KEYS, List.of(prefixes));
        }

        /** Serves health and metrics on this port; 0 takes a free one. */
        public Builder web(int port) {
            return set("muster.web-port", port);
        }

        /** Serves own pages, too. The routes are filled before the node has joined. */
        public Builder web(int port, Consumer<Routes> routes) {
            return web(port, (node, filled) -> routes.accept(filled));
        }

        /**
         * Serves own pages, too, which may use the node. They are filled before the node has joined, and again, with another node, if it has to start
         * anew because the cluster that it was to form was given up.
         */
        public Builder web(int port, BiConsumer<Node, Routes> routes) {
            declarations = declarations.withRoutes(routes);
            return web(port);
        }

        /** Encrypts what members say to each other and admits only who holds a key. */
        public Builder tls(TlsSettings settings) {
            declarations = declarations.withTls(settings);
            return this;
        }

        /** Lets members speak plain text beyond this machine. Anyone who reaches the port can then harm the node. */
        public Builder insecure() {
            return set("muster.insecure", true);
        }

        /** What this member is for, seen by the others. */
        public Builder roles(String... roles) {
            return set("muster.roles", List.of(roles));
        }

        /** Serves a type of entities with default settings. All nodes of a cluster serve the same types. */
        public <E extends Entity<E>> Builder entity(Class<E> type, Supplier<E> factory) {
            return entity(type, factory, EntitySettings.defaults());
        }

        /** Serves a type of entities. */
        public <E extends Entity<E>> Builder entity(Class<E> type, Supplier<E> factory, EntitySettings settings) {
            declarations = declarations.withEntityType(new EntityType<>(type, factory, settings));
            return this;
        }

        /**
         * Sends messages to entities because of events of others. Each event counts once, whoever dies in between.
         *
         * <pre>{@code
         * .consumer("bills", Order.class, (event, to) -> to.send(Bill.class, event.event().customer(), new Bill.Add(event.event().cents())))
         * }</pre>
         *
         * <p>Events of one entity come in their order. When the function throws, the event comes again after a while, and those behind it wait. All nodes of a
         * cluster have the same consumers.
         *
         * @param name under which it is stored how far it has come: 1 to 100 letters, digits, '_', '.' or '-'
         * @param type whose events it reads, from the first one on
         * @param function may block
         */
        public <E extends EventSourcedEntity<E, S, V>, S, V> Builder consumer(
                String name, Class<E> type, BiConsumer<? super EntityEvent<V>, ? super Sender> function) {
            return addConsumer(ConsumerDefinition.forEntities(name, type, function));
        }

        /** Writes to an SQL database because of events of entities; see {@link Sql}. */
        public <E extends EventSourcedEntity<E, S, V>, S, V> Builder consumer(
                String name, Class<E> type, Sql<V> database) {
            return addConsumer(ConsumerDefinition.forSql(name, type, database));
        }

        /**
         * Calls a function with each event of entities, at least once. An event comes again when its stage fails, and may do so after a failure of a node or a
         * move: {@link EntityEvent#key} is the same then, so that others can tell.
         */
        public <E extends EventSourcedEntity<E, S, V>, S, V> Builder consumer(
                String name, Class<E> type, Function<? super EntityEvent<V>, ? extends CompletionStage<?>> function) {
            return addConsumer(ConsumerDefinition.forFunction(name, type, function));
        }

        private Builder addConsumer(ConsumerDefinition<?> consumer) {
            declarations = declarations.withConsumer(consumer);
            return this;
        }

        /**
         * Serves {@linkplain Node#locks locks}, {@linkplain Node#lead leaders} and {@linkplain Node#cells cells}. They are stored, so the node opens its
         * store, and joins only nodes that share it.
         */
        public Builder coordination() {
            declarations = declarations.withCoordination();
            return this;
        }

        /**
         * Sets the number of shards of each entity type: 1 to 4096, default 256; also set by {@code muster.shards}. All nodes must have the same
         * number. The store records it at the first start, and refuses a node with another one.
         */
        public Builder shards(int shards) {
            return set("muster.shards", shards);
        }

        /** How many shards this node hosts compared with other nodes, 1 to 100: twice as many with a weight of 2. */
        public Builder weight(int weight) {
            return set("muster.weight", weight);
        }

        /** What this node fails together with, such as a rack or a data center; each zone hosts what its nodes weigh. */
        public Builder zone(String zone) {
            return set("muster.zone", zone);
        }

        /**
         * Any settings by their keys, such as {@code muster.port}, with values as they may be written in a file: texts, numbers, booleans, durations, or
         * lists of them. The start fails if a key below {@code muster} does not exist. Keys of Pekko count where neither the node nor {@code application.conf}
         * sets them.
         */
        public Builder settings(Map<String, ?> settings) {
            declarations = declarations.withSettings(settings);
            return this;
        }

        /** How long to try to join. */
        public Builder joinTimeout(Duration timeout) {
            return set("muster.join-timeout", timeout);
        }

        /**
         * Starts the node, joins the cluster and waits until it is up.
         *
         * @throws StartFailure if that fails; nothing stays open
         */
        public Node start() {
            return NodeStartup.start(declarations, Node::new);
        }

        /**
         * Starts the node as {@link #start} does, in a process that is there for it, and ends the process when the node cannot go on: with
         * exit code 2 if it does not start, and with 4 if it stops without having been closed, because the cluster has gone on without it,
         * or it reaches too few members to go on.
         * Whatever supervises the process should start it again. Either way it prints the reason as one line; the stack trace of a start
         * only if {@code muster.stacktrace} is true.
         */
        public Node startOrExit() {
            return NodeStartup.startOrExit(declarations, Node::new);
        }

        private Builder set(String key, Object value) {
            return settings(Collections.singletonMap(key, value));
        }
    }
}
