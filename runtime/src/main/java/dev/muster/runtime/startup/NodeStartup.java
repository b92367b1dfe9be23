package dev.muster.runtime.startup;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.LevelNotReached;
import dev.muster.crdt.handover.HandOverDirectory;
import dev.muster.crdt.handover.HandOverPlaces;
import dev.muster.crdt.handover.HandOverSetup;
import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.Membership;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.NodeLease;
import dev.muster.membership.Subscription;
import dev.muster.membership.downing.ShardRegions;
import dev.muster.membership.formation.FormationLauncher;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.persistence.provider.ServedStore;
import dev.muster.persistence.reading.CurrentHistory;
import dev.muster.persistence.store.OpenStores;
import dev.muster.runtime.Node;
import dev.muster.runtime.ReadyNode;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.admin.AdminRoutes;
import dev.muster.runtime.admin.UnreadEndpoints;
import dev.muster.runtime.api.ApiFeature;
import dev.muster.runtime.config.NodeConfig;
import dev.muster.runtime.consumer.Consumers;
import dev.muster.runtime.coordination.CoordinationFeature;
import dev.muster.runtime.durable.JournalDurableLog;
import dev.muster.runtime.durable.JournalHandOverPlace;
import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.health.Metric;
import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.join.ClusterJoiner;
import dev.muster.runtime.join.JoinDeadline;
import dev.muster.runtime.join.SharedJournalVerifier;
import dev.muster.runtime.node.MusterVersion;
import dev.muster.runtime.node.NodeComponents;
import dev.muster.runtime.node.NodeData;
import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.runtime.node.NodeMetrics;
import dev.muster.runtime.node.NodePages;
import dev.muster.runtime.node.NodeReach;
import dev.muster.runtime.node.TimelineRecorder;
import dev.muster.runtime.overload.RefusalWarnings;
import dev.muster.runtime.schedule.ScheduleFeature;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.shutdown.LostWritesGuard;
import dev.muster.runtime.shutdown.NodeShutdown;
import dev.muster.runtime.shutdown.ProcessTerminator;
import dev.muster.runtime.shutdown.ResourceStack;
import dev.muster.runtime.source.Sources;
import dev.muster.runtime.store.CommitNoticeActor;
import dev.muster.runtime.store.ErasureJobs;
import dev.muster.runtime.store.NodeStore;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.runtime.usage.UsageFeature;
import dev.muster.runtime.view.ViewFeature;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.ShardingSettings;
import dev.muster.sharding.bridge.RateLimitSetup;
import dev.muster.sharding.bridge.startup.OtherClusters;
import dev.muster.sharding.bridge.startup.ReleaseAdmission;
import dev.muster.sharding.bridge.startup.StoreChecks;
import dev.muster.sharding.bridge.startup.StoreEventHistory;
import dev.muster.sharding.bridge.startup.UpgradeLock;
import dev.muster.sharding.cluster.placement.HostingGate;
import dev.muster.sharding.cluster.placement.PlacementRoles;
import dev.muster.sharding.cluster.placement.StoreAccess;
import dev.muster.sharding.cluster.release.ApplicationStart;
import dev.muster.sharding.cluster.release.OtherMembers;
import dev.muster.sharding.cluster.release.ReleaseContract;
import dev.muster.sharding.cluster.release.ReleaseManager;
import dev.muster.sharding.pekko.PekkoVersionCheck;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Turns {@link NodeDeclarations} into a running node.
 *
 * <p>Start-up first reads and validates the configuration without opening anything (see {@link StartupPlan}). It then
 * makes one or more attempts, each of which is an instance of this class: the constructor opens the components, and
 * {@link #run} starts the web server and joins the cluster. A failed attempt closes everything that it opened. Another
 * attempt follows only if a newly formed cluster was dissolved and the join timeout has not expired.
 */
public final class NodeStartup {
    private static final Logger LOG = OneLineLogger.of(NodeStartup.class);
    private static final Duration CONTRACT_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration LEASE_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration READINESS_POLL_INTERVAL = Duration.ofMillis(500);

    /** The start fails if the replicated data makes no progress for this long, or for a longer join timeout. */
    private static final Duration MIN_STALL_TIMEOUT = Duration.ofMinutes(2);

    private static final String STOPPED_DURING_STARTUP =
            "this node stopped during startup, possibly because the cluster removed it; start it again";

    private final StartupPlan plan;
    private final Application application;
    private final LostWritesGuard lostWrites;
    private final ClusterJoiner joiner;
    private final ReleaseManager releaseManager;
    private final JournalDurableLog durableLog;
    private final NodeComponents components;
    /** Completes when the node has joined, and has the durable keys and the replicated data of the other members. */
    private final CompletableFuture<Void> mayHost = new CompletableFuture<>();

    /**
     * The application's declarations, with the features that all attempts share.
     *
     * @param node the node of the current attempt
     */
    private record Application(
            NodeDeclarations declarations, List<NodeFeature> features, AtomicReference<@Nullable Node> node) {
        static Application of(NodeDeclarations declarations) {
            AtomicReference<@Nullable Node> node = new AtomicReference<>();
            return new Application(
                    declarations,
                    List.of(
                            new Consumers(declarations.consumers()),
                            new Sources(declarations.sources()),
                            new CoordinationFeature(declarations.hasCoordination()),
                            new UsageFeature(),
                            new ViewFeature(declarations.views()),
                            new ScheduleFeature(declarations.schedules()),
                            new ApiFeature(declarations.apis(), () -> Objects.requireNonNull(node.get()))),
                    node);
        }

        Node currentNode() {
            return Objects.requireNonNull(node.get());
        }

        /** Returns the declared entity types and those of the features. */
        RegisteredTypes entityTypes() {
            List<EntityType<?>> all = new ArrayList<>(RateLimitSetup.withLimiter(declarations.entityTypes()));
            features.forEach(feature -> all.addAll(feature.entityTypes()));
            List<EntityType<?>> callOnly = new ArrayList<>(declarations.callOnlyTypes());
            if (!callOnly.isEmpty() && all.stream().allMatch(type -> type.type() == TopicEntity.class)) {
                // Using topics must not turn a node that only calls into a host.
                callOnly.addAll(all);
                all.clear();
            }
            return new RegisteredTypes(all, callOnly);
        }
    }

    private record StartedNode(Node node, NodeShutdown shutdown, LostWritesGuard lostWrites) {}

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
            StartedNode startedNode = startWithRetries(declarations, newNode);
            Node node = startedNode.node();
            ProcessTerminator.exitWhenNodeStops(
                    node.system(),
                    node.membership()::decisions,
                    startedNode.lostWrites(),
                    startedNode.shutdown()::isCloseRequested);
            return node;
        } catch (StartFailure failure) {
            try {
                StartupPlan.printFailure(failure);
            } finally {
                // exit even if printing failed, as when there are too few file descriptors to load a class
                System.exit(2);
            }
            throw failure;
        }
    }

    private static StartedNode startWithRetries(NodeDeclarations declarations, Function<NodeComponents, Node> newNode) {
        PekkoVersionCheck.requireSupported(StartFailure::new);
        Application application = Application.of(declarations);
        return ContextClassLoaderFallback.callWithUsableLoader(() -> {
            StartupPlan uncheckedPlan = StartupPlan.create(
                            declarations.settings(),
                            declarations.tls(),
                            declarations.dataSource(),
                            application.entityTypes())
                    .withFeatures(application.features());
            long beginNanos = System.nanoTime();
            StartupPlan plan = uncheckedPlan.runPreflightChecks();
            JoinDeadline deadline = new JoinDeadline(plan.settings().network().joinTimeout());
            return deadline.retryWhileDissolved(() -> attemptStart(plan, application, newNode, deadline, beginNanos));
        });
    }

    private static StartedNode attemptStart(
            StartupPlan plan,
            Application application,
            Function<NodeComponents, Node> newNode,
            JoinDeadline deadline,
            long beginNanos) {
        ResourceStack resources = new ResourceStack();
        LostWritesGuard lostWrites = new LostWritesGuard();
        try {
            NodeStartup startup = new NodeStartup(plan, application, resources, lostWrites);
            NodeComponents components = startup.components;
            Node node = newNode.apply(components);
            application.node().set(node);
            startup.run(deadline);
            components.startDuration().complete(Duration.ofNanos(System.nanoTime() - beginNanos));
            return new StartedNode(node, components.shutdown(), lostWrites);
        } catch (Throwable e) {
            resources.close();
            Optional<String> loss = lostWrites.reason();
            if (loss.isPresent()) {
                throw new StartFailure(loss.get(), e); // Whichever step has failed, this is the cause.
            }
            if (e instanceof RuntimeException failed && !(e instanceof JoinDeadline.ClusterDissolvedException)) {
                throw plan.toStartFailure(failed);
            }
            throw e;
        }
    }

    /**
     * Opens every component except the features and the web server. The order matters, because {@code resources} closes them in reverse.
     */
    private NodeStartup(
            StartupPlan plan, Application application, ResourceStack resources, LostWritesGuard lostWrites) {
        this.plan = plan;
        this.application = application;
        this.lostWrites = lostWrites;

        NodeSettings settings = plan.settings();

        ResourceStack afterLeaving = resources.add(new ResourceStack());
        Config config = NodeConfig.withIndexedLists(plan.config(), ConfigFactory.systemProperties());
        NodeUid.randomize();
        ActorSystem<?> system =
                ActorSystem.create(Behaviors.empty(), "muster", plan.store().toSystemSetup(config));
        resources.add(() -> NodeShutdown.leaveAndTerminate(system, NodeShutdown.closeTimeout(system)));
        ServedStore store = plan.serveStore(system);
        lostWrites.watch(system, store.whenWritesLost());
        this.joiner = new ClusterJoiner(
                system,
                settings,
                plan.handshakeResponse(),
                new SharedJournalVerifier(store, plan.store().description().sharingAdvice()),
                plan.types().onlyCalls());
        NodeLease lease = NodeLease.of(system);
        ShardRegions.of(system).watch(ClusterSharding.get(system)::getShardTypeNames);

        // Membership and replication stop with the actor system, because updates must still reach the other
        // members while the node leaves.
        Membership membership = Membership.start(system);
        CompletionStage<Void> unused = store.summarize().thenAccept(journal -> logStart(plan, membership, journal));
        this.durableLog = new JournalDurableLog(system, lease, settings.clusterName());
        Crdts crdts = startReplication(plan, system, membership, durableLog, joiner);
        HostingGate.of(system).closeUntil(mayHost);

        NodeSettings.Hosting hosting = settings.hosting();
        Sharding sharding = resources.add(Sharding.start(
                system,
                plan.types().hosted(),
                plan.types().callOnly(),
                new ShardingSettings(hosting.shards(), hosting.movesAtOnce())));
        StoreAccess.of(system).start(plan.storedTypeNames(), () -> isStoreLost(system), OpenStores.of(system)::probe);
        Platform.of(system)
                .storeOutage()
                .watch(() -> StoreHealth.of(system).faults().stream()
                        .anyMatch(fault -> fault.kind() != StoreFault.Kind.DAMAGED));
        CommitNoticeActor.start(system);
        StoreEventHistory.of(system)
                .setStore(
                        () -> StoreReaders.openView(system),
                        CurrentHistory.of(system).id());
        this.releaseManager = new ReleaseManager(system.classicSystem(), plan.protocolHash());

        TimelineRecorder recorder = new TimelineRecorder(sharding, ApplicationCode.of(system));
        recorder.start(system, membership, resources);
        resources.add(RefusalWarnings.start(system));
        NodeShutdown shutdown = new NodeShutdown(system, resources);
        NodeServices services = new NodeServices(
                settings,
                system,
                membership,
                lease,
                crdts,
                sharding,
                plan.types().all(),
                plan.needsJournal(),
                new Readiness(ApplicationCode.of(system)),
                recorder.timeline());
        NodeHooks hooks = new NodeHooks(shutdown::closeFirst, resources::add);
        if (plan.settings().web().port() < 0
                && !application.declarations().routes().equals(NodeDeclarations.NO_ROUTES)) {
            OneLineLogger.of(Node.class)
                    .info(
                            "This node has routes but no web server. Set muster.web-port, unless another server serves them");
        }
        NodePages pages = new NodePages(
                services,
                hooks,
                afterLeaving::add,
                routes -> application.declarations().routes().accept(application.currentNode(), routes),
                this::readMetrics);
        this.components = new NodeComponents(
                services,
                application.features(),
                hooks,
                resources.add(new ErasureJobs(system)),
                recorder,
                pages,
                shutdown,
                new CompletableFuture<>());
        NodeData.of(system).set(new NodeReach(components));
    }

    private List<Metric> readMetrics() {
        return NodeMetrics.read(components);
    }

    /** A store that is full, locked or damaged is so for every node, so moving shards would not help. */
    private static boolean isStoreLost(ActorSystem<?> system) {
        return StoreHealth.of(system).faults().stream().anyMatch(fault -> fault.kind() == StoreFault.Kind.UNAVAILABLE);
    }

    private static Crdts startReplication(
            StartupPlan plan,
            ActorSystem<?> system,
            Membership membership,
            JournalDurableLog durableLog,
            ClusterJoiner joiner) {
        CrdtSettings crdtSettings = switch (plan.settings().profile()) {
            case LOCAL -> CrdtSettings.local();
            case LAN -> CrdtSettings.lan();
            case WAN -> CrdtSettings.wan();
        };
        String clusterName = plan.settings().clusterName();
        HandOverPlaces places = new HandOverPlaces(
                new HandOverDirectory(
                        plan.settings().storage().data().resolve("hand-overs").resolve(clusterName)),
                plan.needsJournal()
                        ? new JournalHandOverPlace(system, () -> StoreReaders.openView(system), clusterName)
                        : null,
                joiner::clusterId);
        HandOverSetup.of(system).setPlaces(places);
        return plan.hasDurableKeys()
                ? Crdts.start(system, membership, crdtSettings, durableLog)
                : Crdts.start(system, membership, crdtSettings);
    }

    /** Logs one line that identifies the version, the node, its cluster and its journal. */
    private static void logStart(StartupPlan plan, Membership membership, String journal) {
        OneLineLogger.of(Node.class)
                .info(
                        "Starting Muster {} at {} in the cluster [{}], profile {}, {}",
                        MusterVersion.current(),
                        membership.self().node().address(),
                        plan.settings().clusterName(),
                        plan.settings().profile().name().toLowerCase(Locale.ROOT),
                        journal);
    }

    /** Puts the opened components into service and returns when the node is up. */
    private void run(JoinDeadline deadline) {
        NodeServices services = components.services();
        NodeHooks hooks = components.hooks();
        ReadinessChecks.register(services, components.shutdown(), joiner, mayHost);
        components.features().forEach(feature -> feature.open(services, hooks));
        UnreadEndpoints unread = new UnreadEndpoints(services.system(), releaseManager);
        hooks.adminReads().put("/muster/unread", unread::list);
        hooks.adminCommands().put("/muster/unread/give-up", unread::giveUp);
        new AdminRoutes(services, hooks).startQueryActor(components.shutdown()::close, MusterVersion.current());
        startWebServer();
        joinCluster(deadline);
        hooks.whenJoined().forEach(Runnable::run);
        if (plan.needsJournal()) {
            components.erasures().start();
        }
        ApplicationStart.of(components.services().system()).onNodeStarted();
        announceWhenReady();
    }

    /**
     * Ends the startup log and starts the application's callbacks. A node is ready only after its start if it has a view
     * to build, for example.
     */
    private void announceWhenReady() {
        NodeServices services = components.services();
        if (services.readiness().faults().isEmpty()) {
            OneLineLogger.of(Node.class)
                    .info(
                            "This node is ready: cluster address {}{}{}",
                            services.self().node().address(),
                            plan.settings().web().port() < 0
                                    ? ""
                                    : ", web " + components.pages().address(),
                            components
                                    .feature(ApiFeature.class)
                                    .findAddress()
                                    .map(api -> ", API " + api)
                                    .orElse(""));
            application.declarations().readyCallbacks().forEach(this::startReadyCallback);
        } else if (!components.shutdown().hasBegun()) {
            NodeThreads.of(services.system())
                    .delayedUnlessClosed(READINESS_POLL_INTERVAL)
                    .execute(this::announceWhenReady);
        }
    }

    private void startReadyCallback(Consumer<ReadyNode> callback) {
        ActorSystem<?> system = components.services().system();
        Executor executor = ApplicationCode.of(system).newExecutor("muster-on-ready", NodeDeclarations.READY_CALLBACK);
        Runnable task = () -> callback.accept(new RealReadyNode(application.currentNode()));
        // A framework may still be starting the rest of the application.
        CompletionStage<Void> unused =
                ApplicationStart.of(system).whenComplete().thenRun(() -> executor.execute(task));
    }

    private void startWebServer() {
        try {
            components.pages().start();
        } catch (IOException e) {
            NodeSettings.Web web = plan.settings().web();
            throw StartupPlan.bindFailure("muster.web-port", web.host(), web.port(), e);
        }
    }

    /**
     * Joins the cluster, and waits until the node's own membership view shows it as up. The store is checked before and
     * after the join.
     */
    private void joinCluster(JoinDeadline deadline) {
        ActorSystem<?> system = components.services().system();
        Membership membership = components.services().membership();
        NodeId self = membership.self().node();
        CompletableFuture<Void> selfUp = new CompletableFuture<>();
        Consumer<MembershipEvent> listener = event -> {
            if (event instanceof MembershipEvent.Up && event.node().equals(self)) {
                selfUp.complete(null);
            }
        };
        StoreChecks checks = new StoreChecks(
                system.classicSystem(),
                plan.types().inRelease(),
                plan.protocolHash(),
                () -> StoreReaders.openView(system),
                JournalDurableLog::persistenceId,
                components.feature(ScheduleFeature.class));
        OtherClusters otherClusters = new OtherClusters(
                plan.settings().clusterName(),
                checks.isRenameConfirmed(),
                self,
                joiner::clusterId,
                name -> NodeStore.open(system).witness(name));
        OtherMembers otherMembers = new OtherMembers(system.classicSystem(), plan.protocolHash());
        ReleaseAdmission admission = new ReleaseAdmission(
                system.classicSystem(), otherMembers, () -> StoreReaders.openView(system), checks::deletesEvents);
        Subscription subscription = membership.subscribeInline(listener);
        try {
            UpgradeLock lock = new UpgradeLock(system.classicSystem(), () -> StoreReaders.openView(system));
            if (plan.needsJournal()) {
                joiner.requireFullStop(self, lock);
            }
            ReleaseContract stored = awaitContract(releaseManager.readContract());
            admission.requireReadableStore(stored);
            if (plan.needsJournal()) {
                checks.checkBeforeJoin(stored);
                // Again, because an old node may have started while the checks searched the store.
                joiner.requireFullStop(self, lock);
                checks.requireNoOtherHost(otherClusters);
                lock.lock();
            }
            awaitContract(releaseManager.joinContract(admission.risksOf(stored)));
            joiner.join(self, lostWrites.guard(selfUp), deadline);
        } finally {
            subscription.close();
        }
        requireAgreedPlacement();
        CompletionStage<Void> received = components.services().crdts().receivedUnlessStalled(stallTimeout());
        // Agree again, because a member that had not seen this node yet may have changed the release contract.
        ReleaseContract contract = awaitContract(releaseManager
                .readContract()
                .thenCompose(stored -> releaseManager.joinContract(admission.risksOf(stored))));
        boolean keepRollback = system.settings().config().getBoolean("muster.keep-rollback");
        boolean mustSettle = admission.checkAfterJoin(contract, keepRollback);
        if (plan.needsJournal()) {
            checks.checkAfterJoin(
                    contract,
                    FormationLauncher.usesClusterRecord((ExtendedActorSystem) system.classicSystem()),
                    otherClusters);
        }
        if (!plan.types().onlyCalls()) {
            releaseManager.startWatchingMembers((ExtendedActorSystem) system.classicSystem(), keepRollback);
        }
        // The transfer comes first, because it may take longer than the durable keys are given.
        awaitReplicatedData(received);
        // Only a voter gets a lease, and every member's durable keys wait for the lease of the log's writer.
        Runnable becomeVoter =
                () -> FormationLauncher.reportStartFinished((ExtendedActorSystem) system.classicSystem());
        durableLog.whenLeaseNeeded().thenRun(becomeVoter);
        awaitDurableKeys();
        becomeVoter.run();
        awaitLease();
        if (mustSettle && !awaitContract(releaseManager.settleContract(otherMembers::isSoleRelease))) {
            throw new StartFailure("this release cannot serve beside the previous one, and could not confirm that it is"
                    + " the only release in the cluster; stop the members of other releases, and start it again");
        }
        if (CoordinatedShutdown.get(system).getShutdownReason().isPresent()
                || lostWrites.reason().isPresent()) {
            throw new StartFailure(STOPPED_DURING_STARTUP);
        }
        mayHost.complete(null);
    }

    private void requireAgreedPlacement() {
        Cluster cluster = Cluster.get(components.services().system().classicSystem());
        for (EntityType<?> type : plan.types().all()) {
            PlacementRoles.findConflict(cluster.state().getMembers(), cluster.selfMember(), type.name())
                    .ifPresent(conflict -> {
                        throw new StartFailure(conflict);
                    });
        }
    }

    private Duration stallTimeout() {
        return Collections.max(
                List.of(MIN_STALL_TIMEOUT, plan.settings().network().joinTimeout()));
    }

    private void awaitReplicatedData(CompletionStage<Void> received) {
        try {
            lostWrites.guard(received).get();
        } catch (ExecutionException e) {
            throw new StartFailure(
                    e.getCause() instanceof LevelNotReached
                            ? "this node lacks replicated data of the other members, and has received none for "
                                    + stallTimeout().toSeconds() + " s; its log names the members that it waited for"
                            : STOPPED_DURING_STARTUP,
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartFailure("the start was interrupted while the node waited for replicated data", e);
        }
    }

    /** Waits for the release contract from the store. The start fails if this release would lose stored data. */
    private <T> T awaitContract(CompletionStage<T> contract) {
        try {
            return lostWrites.guard(contract).get(CONTRACT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartFailure(
                    "the start was interrupted while the node was reading the release contract from the store", e);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new StartFailure(String.valueOf(cause.getMessage()), cause);
        } catch (TimeoutException e) {
            throw new StartFailure(
                    "timed out after " + CONTRACT_TIMEOUT.toSeconds()
                            + " s reading the release contract from the store; check that the store is reachable",
                    e);
        }
    }

    /**
     * Waits for the node lease, without which entities reject requests. A node that has started gets it within
     * milliseconds, unless a member is unreachable.
     */
    private void awaitLease() {
        try {
            lostWrites
                    .guard(components.services().lease().granted())
                    .get(LEASE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("This node is up but has no lease yet, so its entities reject requests", e);
        }
    }

    /**
     * Waits until the durable keys are restored. Otherwise the application could read an empty value for a key that has
     * stored data.
     */
    private void awaitDurableKeys() {
        try {
            lostWrites
                    .guard(components
                            .services()
                            .crdts()
                            .restored(plan.settings().network().joinTimeout()))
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
