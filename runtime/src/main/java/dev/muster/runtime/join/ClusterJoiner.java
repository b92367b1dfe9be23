package dev.muster.runtime.join;

import dev.muster.membership.ClusterFormation;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.Witness;
import dev.muster.membership.address.AddressLine;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationLauncher;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.membership.formation.FormationStatus;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.store.NodeStore;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Joins a node to its cluster and waits until the node is up. {@link ClusterFormation} decides which cluster to join or
 * form. Meanwhile, this class runs a {@link JoinHandshake} with the contact points, so that an incompatible node fails
 * with a precise reason.
 */
public final class ClusterJoiner {
    private static final long POLL_INTERVAL_MILLIS = 50;

    private final ActorSystem<?> system;
    private final NodeSettings settings;
    private final JoinHandshake handshake;
    private final boolean hasJournal;
    private final boolean onlyCalls;
    private volatile boolean isFinished;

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
        this.hasJournal = !hello.journalIdentity().equals(Hello.JournalIdentity.NONE);
        this.handshake = new JoinHandshake(system.classicSystem(), hello, journalVerifier);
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
        FormationStatus formation = startFormation(formationSettings(settings, self.contactPoint()));
        CountDownLatch upAndConfirmed = new CountDownLatch(2);
        up.thenRun(upAndConfirmed::countDown);
        CompletableFuture<?> upOrAborted = up.toCompletableFuture();
        formation.confirmed().thenRun(upAndConfirmed::countDown);
        CompletableFuture<String> dissolved = formation.dissolved().toCompletableFuture();
        CompletionStage<Void> pendingHandshakes = CompletableFuture.completedFuture(null);
        try {
            while (!upAndConfirmed.await(POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
                handshake.incompatibility().ifPresent(failure -> {
                    throw failure;
                });
                if (upOrAborted.isCompletedExceptionally()) {
                    throw new StartFailure("the join was aborted");
                }
                if (upOrAborted.isDone()) {
                    // Leaving while the leader moves this node to up could stall the cluster's shard coordinator.
                    UpgradeGuard.requireNoOldMember(system.classicSystem());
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
                    throw new StartFailure(describeTimeout(withoutSelf(formation.contacts(), self), formation));
                }
                if (pendingHandshakes.toCompletableFuture().isDone()) {
                    pendingHandshakes = sendHellos(withoutSelf(formation.contacts(), self));
                }
            }
            UpgradeGuard.requireNoOldMember(system.classicSystem());
            UpgradeGuard.start((ExtendedActorSystem) system.classicSystem());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartFailure("the start was interrupted while the node waited to be up", e);
        } finally {
            isFinished = true;
        }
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
        Witness witness = null;
        if (hasJournal) {
            Witness store = NodeStore.open(system).witness(settings.clusterName());
            RelayedWitness.serve(system.classicSystem(), store);
            witness = RelayedWitness.asFallbackFor(system.classicSystem(), store);
        } else if (onlyCalls) {
            witness = new RelayedWitness(system.classicSystem(), false);
        }
        return FormationLauncher.start(
                (ExtendedActorSystem) system.classicSystem(), formation, this::awaitCompatibleMembers, witness);
    }

    private CompletionStage<Void> sendHellos(Collection<ContactPoint> contacts) {
        return CompletableFuture.allOf(contacts.stream()
                .map(contact -> handshake.sendHello(contact).toCompletableFuture())
                .toArray(CompletableFuture[]::new));
    }

    /**
     * Completes when enough members have responded to the handshake, so that this node may join them. Retries until
     * then, and fails if a member is incompatible.
     */
    private CompletionStage<?> awaitCompatibleMembers(List<NodeId> members) {
        List<ContactPoint> contacts = members.stream().map(NodeId::contactPoint).toList();
        CompletableFuture<Void> versionChecks = CompletableFuture.allOf(contacts.stream()
                .map(contact -> handshake.checkVersion(contact).toCompletableFuture())
                .toArray(CompletableFuture[]::new));
        return CompletableFuture.allOf(versionChecks, sendHellos(contacts).toCompletableFuture())
                .thenCompose(ignored -> {
                    handshake.incompatibility().ifPresent(failure -> {
                        throw failure;
                    });
                    if (handshake.hasEnoughResponsesFrom(contacts)) {
                        return CompletableFuture.completedFuture(null);
                    }
                    return isFinished
                            ? CompletableFuture.failedFuture(
                                    new IllegalStateException("no member responded to the join handshake"))
                            : CompletableFuture.supplyAsync(
                                            () -> members,
                                            NodeThreads.of(system).delayed(Duration.ofMillis(POLL_INTERVAL_MILLIS)))
                                    .thenCompose(this::awaitCompatibleMembers);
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
        if (!handshake.hasAnyResponse()) {
            return "no seed of " + formatAddresses(others) + " answered" + within
                    + "; either no node is running there, or it cannot read its journal (see its /ready), or "
                    + "it does not accept this node's TLS certificate: start the first seed, or correct muster.seeds"
                    + state;
        }
        return "the cluster at " + formatAddresses(others) + " did not accept this node" + within + state
                + "; an unreachable member, or a contact point that is not running, is blocking the join: "
                + "check /ready and the logs of the other nodes, or raise muster.join-timeout";
    }

    private static String formatAddresses(Collection<ContactPoint> contacts) {
        return String.join(", ", contacts.stream().map(ContactPoint::toString).toList());
    }
}
