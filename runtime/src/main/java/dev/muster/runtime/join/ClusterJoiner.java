package dev.muster.runtime.join;

import dev.muster.membership.ClusterFormation;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeId;
import dev.muster.membership.address.AddressLine;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationLauncher;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.membership.formation.FormationStatus;
import dev.muster.membership.formation.SharedStore;
import dev.muster.membership.formation.StrangerException;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import dev.muster.membership.risk.AcceptedRisks;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.store.NodeStore;
import dev.muster.sharding.bridge.startup.UpgradeLock;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Joins a node to its cluster and waits until the node is up. {@link ClusterFormation} decides which cluster to join or
 * form. Meanwhile, this class runs a {@link JoinHandshake} with the contact points, so that an incompatible node fails
 * with a precise reason.
 */
public final class ClusterJoiner {
    private static final long POLL_INTERVAL_MILLIS = 50;

    /** No cluster name contains a colon, so this cannot be the record of a cluster. */
    private static final String STARTING_NODES_SUFFIX = ":starting";

    /** Shorter than the timeout of the shutdown phase. */
    private static final Duration UP_BEFORE_LEAVING_TIMEOUT = Duration.ofSeconds(3);

    /** How long after an old node's response a current member's may still show that the upgrade is over. */
    private static final Duration OLD_NODE_GRACE = Duration.ofSeconds(5);

    private final ActorSystem<?> system;
    private final NodeSettings settings;
    private final JoinHandshake handshake;
    private final String journalId;
    private final boolean onlyCalls;
    private volatile boolean isFinished;
    private volatile LongSupplier clusterId = () -> 0;

    /**
     * Creates the joiner. From now on, the node replies to handshake requests with {@code hello}.
     *
     * @param onlyCalls whether the node calls entities and hosts none, so that other members may have a store although
     *     it has none
     */
    public ClusterJoiner(
            ActorSystem<?> system,
            NodeSettings settings,
            Hello.Response hello,
            SharedJournalVerifier journalVerifier,
            boolean onlyCalls) {
        this.system = system;
        this.onlyCalls = onlyCalls;
        this.settings = settings;
        this.journalId = hello.journalIdentity().id();
        this.handshake = new JoinHandshake(system.classicSystem(), hello, journalVerifier);
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseBeforeClusterShutdown(), "muster-finish-join", this::finishJoin);
    }

    /**
     * Keeps a stopping node from leaving while the leader moves it to up, after which the shard coordinator would keep
     * waiting for it. A node that does not become up downs itself instead.
     */
    private CompletionStage<Done> finishJoin() {
        Cluster cluster = Cluster.get(system);
        MemberStatus status = cluster.selfMember().status();
        if (cluster.isTerminated()
                || !(status.equals(MemberStatus.joining()) || status.equals(MemberStatus.weaklyUp()))) {
            return CompletableFuture.completedFuture(Done.done());
        }
        CompletableFuture<Boolean> becomesUp = new CompletableFuture<>();
        cluster.registerOnMemberUp(() -> {
            becomesUp.complete(true);
        });
        return NodeThreads.of(system)
                .completeOnTimeout(becomesUp, false, UP_BEFORE_LEAVING_TIMEOUT)
                .thenApply(isUp -> {
                    if (!isUp) {
                        cluster.down(cluster.selfAddress());
                    }
                    return Done.done();
                });
    }

    /** Starts comparing this node's clock with those of the members, and returns the latest fault. */
    public Supplier<Optional<String>> watchClock(Membership membership) {
        ClockWatch watch = new ClockWatch(
                handshake, membership, AcceptedRisks.of(system.settings().config()));
        Future<?> unused = NodeThreads.of(system).repeat(ClockWatch.INTERVAL, watch::compare);
        return watch::fault;
    }

    /**
     * Blocks until no old node appears to run on the store. Takes no time if the store is locked already.
     *
     * @throws StartFailure if one does
     */
    public void requireFullStop(NodeId self, UpgradeLock lock) {
        new UpgradeGuard(
                        self,
                        settings.clusterName(),
                        lock,
                        handshake,
                        name -> NodeStore.open(system).witness(name))
                .requireFullStop(
                        formationSettings(settings, self.contactPoint()).source());
    }

    /**
     * Joins or forms a cluster, and blocks until this node is up or the deadline expires.
     *
     * @param self this node
     * @param up completes when this node is up, or fails to abort the join
     * @throws StartFailure if a contact point is incompatible, or the deadline expires
     * @throws JoinDeadline.ClusterDissolvedException if the cluster that this node was forming or joining was abandoned
     */
    public void join(NodeId self, CompletionStage<?> up, JoinDeadline deadline) {
        deadline.startIfNotStarted();
        FormationSettings formationSettings = formationSettings(settings, self.contactPoint());
        FormationStatus formation = startFormation(formationSettings);
        clusterId = formation::clusterId;
        CountDownLatch upAndConfirmed = new CountDownLatch(2);
        up.thenRun(upAndConfirmed::countDown);
        CompletableFuture<?> upOrAborted = up.toCompletableFuture();
        formation.confirmed().thenRun(upAndConfirmed::countDown);
        CompletableFuture<String> dissolved = formation.dissolved().toCompletableFuture();
        CompletionStage<Void> pendingHandshakes = CompletableFuture.completedFuture(null);
        long noOldNodeNanos = System.nanoTime();
        try {
            while (!upAndConfirmed.await(POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
                handshake.incompatibility().ifPresent(failure -> {
                    throw failure;
                });
                if (handshake.findOldNode().isEmpty()) {
                    noOldNodeNanos = System.nanoTime();
                } else if (System.nanoTime() - noOldNodeNanos >= OLD_NODE_GRACE.toNanos() || deadline.isExpired()) {
                    UpgradeGuard.requireNoOldNode(handshake);
                }
                if (upOrAborted.isCompletedExceptionally()) {
                    throw new StartFailure("the join was aborted");
                }
                handshake
                        .strangers()
                        .forEach((node, reason) -> formation.strangerLog().warnOnce(node.contactPoint(), reason));
                if (hasOnlyStrangersAsSeeds(self, formationSettings, formation)) {
                    throw new StartFailure(
                            handshake.strangers().values().iterator().next());
                }
                if (dissolved.isDone()) {
                    throw new JoinDeadline.ClusterDissolvedException(dissolved.join());
                }
                if (wasRejectedByCluster()) {
                    throw new StartFailure("the cluster at " + formatAddresses(withoutSelf(formation.contacts(), self))
                            + " refused this node, because they differ in a setting that must be the same on "
                            + "all members; a member's log names it after \"Found incompatible settings\": "
                            + "most often muster.profile, or a key under muster.downing");
                }
                if (formation.isAwaitingFirstAnswer()) {
                    deadline.allowForChallenge();
                }
                if (deadline.isExpired()) {
                    throw new StartFailure(
                            describeTimeout(withoutSelf(formation.contacts(), self), formation) + describeStrangers());
                }
                if (pendingHandshakes.toCompletableFuture().isDone()) {
                    pendingHandshakes = sendHellos(withoutSelf(formation.contacts(), self).stream()
                            .map(ContactPoint::anyRun)
                            .toList());
                }
            }
            if (!journalId.isEmpty()) {
                new SecondClusterCheck(system.classicSystem(), handshake, formation, formationSettings)
                        .run(() -> sendHellos(withoutSelf(formation.contacts(), self).stream()
                                .map(ContactPoint::anyRun)
                                .toList()));
            }
            UpgradeGuard.requireNoOldNode(handshake);
            handshake.incompatibility().ifPresent(failure -> {
                throw failure;
            });
            handshake.onJoined();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartFailure("the start was interrupted while the node waited to be up", e);
        } finally {
            isFinished = true;
        }
    }

    /** Returns the id of the cluster that this node has joined, or 0 before that. */
    public long clusterId() {
        return clusterId.getAsLong();
    }

    /** Returns whether waiting is pointless, because this node can neither find its cluster nor form one. */
    private boolean hasOnlyStrangersAsSeeds(
            NodeId self, FormationSettings formationSettings, FormationStatus formation) {
        if (handshake.strangers().isEmpty() || !(formationSettings.source() instanceof ContactSource.Listed)) {
            return false;
        }
        boolean hasRecord = !journalId.isEmpty()
                && FormationLauncher.usesClusterRecord((ExtendedActorSystem) system.classicSystem());
        if (hasRecord && formation.record().isEmpty()) {
            return false;
        }
        ClusterRecord record = formation.record().orElse(ClusterRecord.NONE);
        SortedSet<ContactPoint> others = new TreeSet<>(formation.contacts());
        boolean mayFormAlone =
                others.remove(self.contactPoint()) && (formationSettings.initialNodes() == 1 || record.revision() > 0);
        record.voters().forEach(voter -> others.add(voter.contactPoint()));
        handshake.strangers().keySet().forEach(stranger -> others.remove(stranger.contactPoint()));
        return !mayFormAlone && withoutSelf(others, self).isEmpty();
    }

    /** Returns whether Pekko's join check, which compares more settings than the handshake, has rejected this node. */
    private boolean wasRejectedByCluster() {
        return CoordinatedShutdown.get(system)
                .getShutdownReason()
                .filter(CoordinatedShutdown.incompatibleConfigurationDetectedReason()::equals)
                .isPresent();
    }

    /** If the nodes share a store, it holds the cluster record and acts as the witness of formation. */
    private FormationStatus startFormation(FormationSettings formation) {
        SharedStore shared = null;
        if (!journalId.isEmpty()) {
            Witness store = NodeStore.open(system).witness(settings.clusterName());
            RelayedWitness.serve(system.classicSystem(), store);
            Witness startingNodes = formation.source() instanceof ContactSource.Store && formation.initialNodes() > 1
                    ? NodeStore.open(system).witness(settings.clusterName() + STARTING_NODES_SUFFIX)
                    : null;
            shared = new SharedStore(
                    RelayedWitness.asFallbackFor(system.classicSystem(), store), journalId, startingNodes);
        } else if (onlyCalls) {
            shared = new SharedStore(new RelayedWitness(system.classicSystem(), false), "", null);
        }
        boolean hasNoSeeds = formation.source() instanceof ContactSource.Listed
                && settings.network().seeds().isEmpty();
        Duration maxListening =
                hasNoSeeds ? Duration.ZERO : settings.network().joinTimeout().dividedBy(2);
        return FormationLauncher.start(
                (ExtendedActorSystem) system.classicSystem(), formation, this::admit, shared, maxListening);
    }

    private CompletionStage<Void> sendHellos(List<NodeId> nodes) {
        return forAll(nodes, handshake::sendHello);
    }

    private static CompletionStage<Void> forAll(List<NodeId> nodes, Function<NodeId, CompletionStage<Void>> request) {
        return CompletableFuture.allOf(nodes.stream()
                .map(node -> request.apply(node).toCompletableFuture())
                .toArray(CompletableFuture[]::new));
    }

    /** Completes when this node may join through the members, and fails if one is a stranger or is incompatible. */
    private CompletionStage<?> admit(List<NodeId> members) {
        if (isFinished) { // This member has met an older cluster.
            return forAll(members, handshake::checkJoinable);
        }
        return awaitResponses(members).thenRun(() -> {
            handshake.checkClock(members);
            requireCompatible(members);
        });
    }

    /** Repeats the handshake until enough members have responded. */
    private CompletionStage<Void> awaitResponses(List<NodeId> members) {
        return sendHellos(members).thenCompose(unused -> {
            requireCompatible(members);
            if (handshake.hasEnoughResponsesFrom(members)) {
                return CompletableFuture.completedFuture(null);
            }
            return isFinished
                    ? CompletableFuture.failedFuture(
                            new IllegalStateException("no member responded to the join handshake"))
                    : CompletableFuture.supplyAsync(
                                    () -> members,
                                    NodeThreads.of(system).delayed(Duration.ofMillis(POLL_INTERVAL_MILLIS)))
                            .thenCompose(this::awaitResponses);
        });
    }

    private void requireCompatible(List<NodeId> members) {
        List<NodeId> strangers = members.stream()
                .filter(handshake.strangers().keySet()::contains)
                .toList();
        if (!strangers.isEmpty()) {
            throw new StrangerException(strangers);
        }
        handshake.incompatibility().ifPresent(failure -> {
            throw failure;
        });
    }

    public static FormationSettings formationSettings(NodeSettings settings, ContactPoint self) {
        NodeSettings.Discovery discovery = settings.network().discovery();
        ContactSource source = switch (discovery.method()) {
            case SEEDS -> new ContactSource.Listed(seedsOrSelf(settings.network(), self));
            case DNS ->
                new ContactSource.Dns(
                        discovery.dnsName(), discovery.dnsPort() == 0 ? self.port() : discovery.dnsPort());
            case FILE -> new ContactSource.File(discovery.file());
            case STORE -> new ContactSource.Store();
        };
        int initialNodes = discovery.initialNodes() == 0
                ? FormationSettings.defaultInitialNodes(source)
                : discovery.initialNodes();
        FormationSettings profileDefaults = switch (settings.profile()) {
            case LOCAL -> FormationSettings.local(source, initialNodes);
            case LAN -> FormationSettings.lan(source, initialNodes);
            case WAN -> FormationSettings.wan(source, initialNodes);
        };
        return profileDefaults.withDiscoveryInterval(discovery.interval());
    }

    private static SortedSet<ContactPoint> seedsOrSelf(NodeSettings.Network network, ContactPoint self) {
        SortedSet<ContactPoint> seeds = new TreeSet<>();
        network.seeds().forEach(seed -> seeds.addAll(AddressLine.parse(seed).contacts()));
        if (seeds.isEmpty()) {
            seeds.add(self);
        }
        return seeds;
    }

    private static SortedSet<ContactPoint> withoutSelf(SortedSet<ContactPoint> contacts, NodeId self) {
        SortedSet<ContactPoint> others = new TreeSet<>(contacts);
        others.remove(self.contactPoint());
        return others;
    }

    private String describeTimeout(SortedSet<ContactPoint> others, FormationStatus formation) {
        String within = " within " + settings.network().joinTimeout().toSeconds() + " s";
        String waiting = formation.statusText();
        String discoveryProblem = formation.discoveryProblem();
        String state = (waiting.isEmpty() ? "" : "; this node " + waiting)
                + (discoveryProblem.isEmpty() ? "" : "; " + discoveryProblem);
        if (others.isEmpty()) {
            return "this node could not form a cluster" + within + state
                    + (state.isEmpty() ? "; the machine may be overloaded: raise muster.join-timeout" : "");
        }
        if (!handshake.hasAnyResponse() && handshake.strangers().isEmpty()) {
            return "no seed of " + formatAddresses(others) + " answered" + within
                    + "; either no node is running there, or it cannot read its journal (see its /ready), or "
                    + "it does not accept this node's TLS certificate: start the first seed, or correct muster.seeds"
                    + state;
        }
        return "the cluster at " + formatAddresses(others) + " did not accept this node" + within + state
                + "; an unreachable member, or a contact point that is not running, is blocking the join: "
                + "check /ready and the logs of the other nodes, or raise muster.join-timeout";
    }

    private String describeStrangers() {
        return handshake.strangers().values().stream()
                .findFirst()
                .map(reason -> "; it has ignored another cluster: " + reason)
                .orElse("");
    }

    private static String formatAddresses(Collection<ContactPoint> contacts) {
        return String.join(", ", contacts.stream().map(ContactPoint::toString).toList());
    }
}
