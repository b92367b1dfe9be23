package dev.muster.runtime.join;

import dev.muster.membership.ClusterFormation;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.Witness;
import dev.muster.membership.address.AddressLine;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.persistence.sqlite.SqliteFile;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.StartFailure;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Brings a node into its cluster and waits until the node is up. Which cluster that is, {@link ClusterFormation} decides;
 * here contact points are asked who they are, which gives the exact reason when a node does not fit.
 */
public final class Joining {
    private static final long LOOK_MILLIS = 50;
    private static final Executor LATER = CompletableFuture.delayedExecutor(LOOK_MILLIS, TimeUnit.MILLISECONDS);

    private final ActorSystem<?> system;
    private final NodeSettings settings;
    private final Greeting greeting;
    private final boolean hasJournal;
    private volatile boolean isOver;

    /** Makes the node answer {@code hello} from now on, whoever asks. */
    public Joining(ActorSystem<?> system, NodeSettings settings, Hello.Answer hello, JournalProof proof) {
        this.system = system;
        this.settings = settings;
        this.hasJournal = !hello.journal().equals(Hello.Journal.NONE);
        this.greeting = new Greeting(system.classicSystem(), hello, proof);
    }

    /**
     * Joins or forms a cluster and waits for the node to be up, until {@code deadline} at most.
     *
     * @param self this node
     * @param up completes when this node is up
     * @throws StartFailure if a contact point does not fit, none answers, or there is no cluster in time
     * @throws JoinDeadline.Dissolved if the cluster that this node was to form or join was given up
     */
    public void join(NodeId self, CompletionStage<?> up, JoinDeadline deadline) {
        deadline.begin();
        ClusterFormation formation = start(formationOf(settings, self.contactPoint()));
        CountDownLatch missing = new CountDownLatch(2);
        up.thenRun(missing::countDown);
        formation.confirmed().thenRun(missing::countDown);
        CompletableFuture<String> dissolved = formation.dissolved().toCompletableFuture();
        CompletionStage<Void> questions = CompletableFuture.completedFuture(null);
        try {
            while (!missing.await(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
                greeting.misfit().ifPresent(failure -> {
                    throw failure;
                });
                if (dissolved.isDone()) {
                    throw new JoinDeadline.Dissolved(dissolved.join());
                }
                if (isRefused()) {
                    throw new StartFailure("the cluster at " + names(others(formation.contacts(), self))
                            + " refused this node, as they differ in a setting that all members have alike; the log of a"
                            + " member names it behind \"Found incompatible settings\": most often muster.profile, or one"
                            + " of muster.downing");
                }
                if (deadline.isOver()) {
                    throw new StartFailure(late(others(formation.contacts(), self), formation));
                }
                if (questions.toCompletableFuture().isDone()) {
                    questions = ask(others(formation.contacts(), self));
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartFailure("the start was interrupted while the node waited to be up", e);
        } finally {
            isOver = true;
        }
    }

    /** By members of an earlier release, which do not say more when they are asked. */
    private boolean isRefused() {
        return CoordinatedShutdown.get(system)
                .getShutdownReason()
                .filter(CoordinatedShutdown.incompatibleConfigurationDetectedReason()::equals)
                .isPresent();
    }

    /** Nodes that share a store have it keep the record of their cluster. */
    private ClusterFormation start(FormationSettings formation) {
        if (!hasJournal) {
            return ClusterFormation.start(system, formation, this::admit);
        }
        Witness witness = switch (settings.storage().store()) {
            case SQLITE -> SqliteFile.witness(system.classicSystem(), settings.clusterName());
            case CASSANDRA -> CassandraStore.witness(system.classicSystem(), settings.clusterName());
        };
        return ClusterFormation.start(system, formation, this::admit, witness);
    }

    private CompletionStage<Void> ask(Collection<ContactPoint> contacts) {
        return CompletableFuture.allOf(contacts.stream()
                .map(contact -> greeting.ask(contact).toCompletableFuture())
                .toArray(CompletableFuture[]::new));
    }

    /** This node may join the members once one of them has said who it is, unless one does not fit. */
    private CompletionStage<?> admit(List<NodeId> members) {
        List<ContactPoint> contacts = members.stream().map(NodeId::contactPoint).toList();
        return ask(contacts).thenCompose(asked -> {
            greeting.misfit().ifPresent(failure -> {
                throw failure;
            });
            if (greeting.hasAnswerOf(contacts)) {
                return CompletableFuture.completedFuture(null);
            }
            return isOver
                    ? CompletableFuture.failedFuture(new IllegalStateException("no member has said who it is"))
                    : CompletableFuture.supplyAsync(() -> members, LATER).thenCompose(this::admit);
        });
    }

    public static FormationSettings formationOf(NodeSettings settings, ContactPoint self) {
        NodeSettings.Discovery discovery = settings.network().discovery();
        ContactSource source = switch (discovery.method()) {
            case SEEDS -> new ContactSource.Listed(seeds(settings.network(), self));
            case DNS ->
                new ContactSource.Dns(
                        discovery.dnsName(), discovery.dnsPort() == 0 ? self.port() : discovery.dnsPort());
            case FILE -> new ContactSource.File(discovery.file());
        };
        int initialNodes = discovery.initialNodes() == 0
                ? FormationSettings.defaultInitialNodes(source)
                : discovery.initialNodes();
        FormationSettings timed = switch (settings.profile()) {
            case LOCAL -> FormationSettings.local(source, initialNodes);
            case LAN -> FormationSettings.lan(source, initialNodes);
        };
        return timed.withDiscoveryInterval(discovery.interval());
    }

    private static SortedSet<ContactPoint> seeds(NodeSettings.Network network, ContactPoint self) {
        SortedSet<ContactPoint> seeds = new TreeSet<>();
        network.seeds().forEach(seed -> seeds.addAll(AddressLine.read(seed).contacts()));
        if (seeds.isEmpty()) {
            seeds.add(self);
        }
        return seeds;
    }

    private static SortedSet<ContactPoint> others(SortedSet<ContactPoint> contacts, NodeId self) {
        SortedSet<ContactPoint> others = new TreeSet<>(contacts);
        others.remove(self.contactPoint());
        return others;
    }

    private String late(SortedSet<ContactPoint> others, ClusterFormation formation) {
        String within = " within " + settings.network().joinTimeout().toSeconds() + " s";
        String waiting = formation.waiting();
        String complaint = formation.complaint();
        String state =
                (waiting.isEmpty() ? "" : "; this node " + waiting) + (complaint.isEmpty() ? "" : "; " + complaint);
        if (others.isEmpty()) {
            return "this node could not form a cluster" + within + state
                    + (complaint.isEmpty() ? "; the machine may be overloaded: raise muster.join-timeout" : "");
        }
        if (!greeting.hasAnswer()) {
            return "no seed of " + names(others) + " answered" + within
                    + "; no node may be running there, or it cannot read its journal now (its /ready says so), or it"
                    + " does not share this node's TLS keys: start the first seed, or"
                    + " correct muster.seeds" + state;
        }
        return "the cluster at " + names(others) + " did not take this node" + within + state
                + "; an unreachable member, or a contact point that is not running, holds it up: see /ready and the log of"
                + " the others, or raise muster.join-timeout";
    }

    private static String names(Collection<ContactPoint> contacts) {
        return String.join(", ", contacts.stream().map(ContactPoint::toString).toList());
    }
}
