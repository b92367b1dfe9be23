package dev.muster.runtime.startup;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Level;
import dev.muster.membership.Membership;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.NodeLease;
import dev.muster.membership.Subscription;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.StoreHealth;
import dev.muster.runtime.Node;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.Profile;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.consumer.Consumers;
import dev.muster.runtime.coordination.Coordination;
import dev.muster.runtime.durable.JournalLog;
import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.join.JoinDeadline;
import dev.muster.runtime.join.Joining;
import dev.muster.runtime.join.JournalProof;
import dev.muster.runtime.node.NodeComponents;
import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.runtime.node.NodePages;
import dev.muster.runtime.node.TimelineRecorder;
import dev.muster.runtime.node.Version;
import dev.muster.runtime.shutdown.Closing;
import dev.muster.runtime.shutdown.NodeShutdown;
import dev.muster.runtime.shutdown.ProcessEnd;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.release.Contract;
import dev.muster.sharding.release.Releases;
import dev.muster.sharding.startup.StoreChecks;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Turns {@link NodeDeclarations} into a running node.
 *
 * <p>Start-up first reads and validates the configuration without opening anything (see {@link Launch}). It then makes one or more attempts, each
 * of which is an instance of this class: the constructor opens the components, and {@link #run} starts the web server and joins the cluster. A
 * failed attempt closes everything that it opened. Another attempt follows only if a newly formed cluster was dissolved and the join timeout has
 * not expired.
 */
public final class NodeStartup {
    private static final Logger log = OneLineLogger.of(NodeStartup.class);
    private static final Duration CONTRACT_LIMIT = Duration.ofSeconds(30);
    private static final Duration LEASE_LIMIT = Duration.ofSeconds(10);

    /** After so long the node counts as ready, as whoever has the rest may never be reached. */
    private static final Duration CATCH_UP_LIMIT = Duration.ofMinutes(10);

    private final Launch launch;
    private final Closing resources;
    private final Joining joining;
    private final Releases releases;
    private final NodeComponents components;
    /** Completes when the node has joined and has the replicated data that the others have. */
    private final CompletableFuture<Void> caughtUp = new CompletableFuture<>();

    /** The application's declarations, with the stateful services that all attempts share. */
    private record Application(
            NodeDeclarations declarations, Consumers consumers, Coordination.@Nullable Setup coordination) {
        static Application of(NodeDeclarations declarations) {
            return new Application(
                    declarations,
                    new Consumers(declarations.consumers()),
                    declarations.hasCoordination() ? new Coordination.Setup() : null);
        }

        /** Returns the declared entity types and those that implement consumers and coordination. */
        List<EntityType<?>> entityTypes() {
            List<EntityType<?>> all = new ArrayList<>(declarations.entityTypes());
            all.addAll(consumers.types());
            if (coordination != null) {
                all.addAll(coordination.types());
            }
            return all;
        }
    }

    private record Started(Node node, NodeShutdown shutdown) {}

    /**
     * Implements {@link Node.Builder#start}.
     *
     * @param newNode the constructor of {@link Node}, which is not public
     */
    public static Node start(NodeDeclarations declarations, Function<NodeComponents, Node> newNode) {
        return startWithRetries(declarations, newNode).node();
    }

    /** Implements {@link Node.Builder#startOrExit}. */
    public static Node startOrExit(NodeDeclarations declarations, Function<NodeComponents, Node> newNode) {
        try {
            Started started = startWithRetries(declarations, newNode);
            Node node = started.node();
            ProcessEnd.follow(node.system(), node.membership()::decisions, started.shutdown()::isCloseRequested);
            return node;
        } catch (StartFailure failure) {
            try {
                Launch.complain(failure);
            } finally {
                System.exit(2); // also where too few files can be open to load more classes
            }
            throw failure;
        }
    }

    private static Started startWithRetries(NodeDeclarations declarations, Function<NodeComponents, Node> newNode) {
        Application application = Application.of(declarations);
        return OwnClassLoader.inPlace(() -> {
            Launch planned = Launch.of(declarations.settings(), declarations.tls(), application.entityTypes());
            long beginNanos = System.nanoTime();
            Launch launch = planned.checked();
            JoinDeadline deadline = new JoinDeadline(launch.settings().network().joinTimeout());
            return deadline.retrying(() -> attempt(launch, application, newNode, deadline, beginNanos));
        });
    }

    private static Started attempt(
            Launch launch,
            Application application,
            Function<NodeComponents, Node> newNode,
            JoinDeadline deadline,
            long beginNanos) {
        Closing resources = new Closing();
        try {
            NodeStartup startup = new NodeStartup(launch, application, resources);
            NodeComponents components = startup.components;
            Node node = newNode.apply(components);
            startup.run(node, deadline);
            components.startDuration().complete(Duration.ofNanos(System.nanoTime() - beginNanos));
            return new Started(node, components.shutdown());
        } catch (Throwable e) {
            resources.close();
            if (e instanceof RuntimeException failed && !(e instanceof JoinDeadline.Dissolved)) {
                throw launch.failure(failed);
            }
            throw e;
        }
    }

    /** Opens every component except the web server. The order matters, because {@code resources} closes them in reverse. */
    private NodeStartup(Launch launch, Application application, Closing resources) {
        this.launch = launch;
        this.resources = resources;
        NodeSettings settings = launch.settings();

        JournalProof journal = launch.openJournal(resources);
        ActorSystem<?> system = ActorSystem.create(Behaviors.empty(), "muster", launch.config());
        resources.add(() -> NodeShutdown.leave(system, NodeShutdown.CLOSE_LIMIT));
        journal.watchedBy(StoreHealth.of(system));
        this.joining = new Joining(system, settings, launch.hello(), journal);
        NodeLease lease = NodeLease.of(system);

        // Membership and replication stop with the actor system, because updates must still reach the other
        // members while the node leaves.
        Membership membership = Membership.start(system);
        CompletionStage<Void> unused =
                journal.contents().thenAccept(contents -> logStart(launch, membership, contents));
        Crdts crdts = startReplication(launch, system, membership, lease);

        NodeSettings.Hosting hosting = settings.hosting();
        Sharding sharding = resources.add(
                Sharding.start(system, launch.types(), new ShardingSettings(hosting.shards(), hosting.movesAtOnce())));
        this.releases = new Releases(system.classicSystem(), launch.protocol().hash());

        TimelineRecorder recorder = new TimelineRecorder(sharding);
        recorder.start(system, membership, resources);
        NodeShutdown shutdown = new NodeShutdown(system, resources);
        Coordination.Setup setup = application.coordination();
        Coordination coordination = setup == null ? null : setup.attach(system, sharding);
        NodePages pages = new NodePages(
                system.settings().config(),
                sharding,
                crdts,
                lease,
                launch.types(),
                application.declarations().routes());
        this.components = new NodeComponents(
                settings,
                system,
                membership,
                lease,
                crdts,
                sharding,
                application.consumers(),
                coordination,
                recorder,
                new Readiness(),
                pages,
                shutdown,
                new CompletableFuture<>());
    }

    private static Crdts startReplication(
            Launch launch, ActorSystem<?> system, Membership membership, NodeLease lease) {
        CrdtSettings replication =
                launch.settings().profile() == Profile.LOCAL ? CrdtSettings.local() : CrdtSettings.lan();
        return launch.hasDurableKeys()
                ? Crdts.start(
                        system,
                        membership,
                        replication,
                        new JournalLog(system, lease, launch.settings().clusterName()))
                : Crdts.start(system, membership, replication);
    }

    /** The one line from which a reader of the log knows what has been started, and on which data. */
    private static void logStart(Launch launch, Membership membership, Optional<String> contents) {
        OneLineLogger.of(Node.class)
                .info(
                        "Muster {} starts at {} in the cluster [{}], profile {}, {}",
                        Version.text(),
                        membership.self().node().address(),
                        launch.settings().clusterName(),
                        launch.settings().profile().name().toLowerCase(Locale.ROOT),
                        launch.journal(contents));
    }

    /** Puts the opened components into service and returns when the node is up. */
    private void run(Node node, JoinDeadline deadline) {
        ReadinessChecks.register(components, launch.needsJournal(), caughtUp);
        components.consumers().attach(node, components.sharding());
        servePages(node);
        join(deadline);
        components.consumers().start(node);
    }

    private void servePages(Node node) {
        try {
            components.pages().serve(node, resources);
        } catch (IOException e) {
            NodeSettings.Web web = launch.settings().web();
            throw Launch.bindFailure("muster.web-port", web.host(), web.port(), e);
        }
    }

    /** Joins the cluster and waits until the node is up, and sees itself so. */
    private void join(JoinDeadline deadline) {
        ActorSystem<?> system = components.system();
        Membership membership = components.membership();
        NodeId self = membership.self().node();
        CompletableFuture<Void> seesItself = new CompletableFuture<>();
        Consumer<MembershipEvent> listener = event -> {
            if (event instanceof MembershipEvent.Up && event.node().equals(self)) {
                seesItself.complete(null);
            }
        };
        StoreChecks checks = new StoreChecks(
                system.classicSystem(),
                launch.types(),
                launch.protocol().hash(),
                () -> StoreReaders.view(system, launch.settings()),
                JournalLog::persistenceId);
        Subscription subscription = membership.subscribe(listener);
        try {
            if (launch.needsJournal()) {
                checks.beforeJoin(awaitContract(releases.read()));
            }
            awaitContract(releases.agree());
            joining.join(self, seesItself, deadline);
        } finally {
            subscription.close();
        }
        // A member that had not seen this one yet may have changed the contract.
        Contract contract = awaitContract(releases.agree());
        if (launch.needsJournal()) {
            checks.afterJoin(contract);
        }
        releases.follow(
                (ExtendedActorSystem) system.classicSystem(),
                system.settings().config().getBoolean("muster.keep-rollback"));
        awaitLease();
        awaitDurableKeys();
        if (CoordinatedShutdown.get(system).getShutdownReason().isPresent()) {
            throw new StartFailure(
                    "this node has stopped while it started, perhaps as its cluster went on without it; start it again");
        }
        components
                .crdts()
                .catchUp(Level.MAJORITY, CATCH_UP_LIMIT)
                .whenComplete((done, late) -> caughtUp.complete(null));
    }

    /** Fails if this release would lose something of what is stored. */
    private static Contract awaitContract(CompletionStage<Contract> contract) {
        try {
            return contract.toCompletableFuture().get(CONTRACT_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartFailure("the start was interrupted while the node looked at what is stored", e);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new StartFailure(String.valueOf(cause.getMessage()), cause);
        } catch (TimeoutException e) {
            throw new StartFailure(
                    "the store did not say within " + CONTRACT_LIMIT.toSeconds()
                            + " s what it has; see whether it works",
                    e);
        }
    }

    /** Entities refuse what comes before it; a node that is up has it within milliseconds, unless too few members hear it. */
    private void awaitLease() {
        try {
            components.lease().granted().toCompletableFuture().get(LEASE_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            log.warn("this node is up, but has no lease yet, so its entities refuse requests", e);
        }
    }

    /** A node that went on without them would show an empty set where something is stored. */
    private void awaitDurableKeys() {
        try {
            components
                    .crdts()
                    .restored(launch.settings().network().joinTimeout())
                    .toCompletableFuture()
                    .get();
        } catch (ExecutionException e) {
            throw new StartFailure(
                    String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartFailure("the start was interrupted while the node waited for durable keys", e);
        }
    }
}
