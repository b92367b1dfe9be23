package dev.muster.runtime.join;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.membership.formation.FormationStatus;
import dev.muster.membership.risk.AcceptedRisks;
import dev.muster.membership.risk.Risk;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;

/**
 * Stops a node with a store that has just become a member, if it has met running nodes of its cluster's name that use
 * another store or none. Such clusters never merge, and would run the same entities. A node that has joined members with
 * its own store ignores them instead, so that a stranger cannot keep a healthy cluster from restarting its nodes.
 */
final class SecondClusterCheck {
    /** How long a node that has formed a cluster waits for contact points that may belong to another. */
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(3);

    private static final long POLL_INTERVAL_MILLIS = 50;

    private final ActorSystem system;
    private final JoinHandshake handshake;
    private final FormationStatus formation;
    private final FormationSettings settings;

    SecondClusterCheck(
            ActorSystem system, JoinHandshake handshake, FormationStatus formation, FormationSettings settings) {
        this.system = system;
        this.handshake = handshake;
        this.formation = formation;
        this.settings = settings;
    }

    /**
     * Blocks until the check has passed.
     *
     * @param askContacts sends the handshake to the other contact points
     * @throws StartFailure if it has not
     */
    void run(Supplier<CompletionStage<Void>> askContacts) throws InterruptedException {
        Optional<Risk> risk = formation.hasFormed() ? findOtherCluster(askContacts) : findMembersWithoutStore();
        try {
            AcceptedRisks.of(system.settings().config()).require(risk.stream().toList());
        } catch (IllegalStateException refused) {
            throw new StartFailure(String.valueOf(refused.getMessage()), refused);
        }
    }

    /** The addresses from a store are not checked, because other environments may have reused them. */
    private Optional<Risk> findOtherCluster(Supplier<CompletionStage<Void>> askContacts) throws InterruptedException {
        if (settings.source() instanceof ContactSource.Store) {
            return Optional.empty();
        }
        long deadlineNanos = System.nanoTime() + ANSWER_TIMEOUT.toNanos();
        while (true) {
            askContacts.get().toCompletableFuture().join();
            Optional<Risk> risk = handshake
                    .findNamesake(formation.contacts())
                    .map(reason -> new Risk("contact-with-another-store", reason))
                    .or(() -> handshake.hostsWithoutStore().stream()
                            .filter(formation::isInClusterWithoutStore)
                            .findFirst()
                            .map(address -> withoutStore(address.toString())));
            if (risk.isPresent() || !mayMeetMore() || System.nanoTime() - deadlineNanos >= 0) {
                return risk;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
        }
    }

    /** A store lets a node form a cluster alone after a clean stop, before the others could answer. */
    private boolean mayMeetMore() {
        List<String> members = otherMembers().stream()
                .map(member -> member.address().hostPort())
                .toList();
        return (members.isEmpty() && settings.initialNodes() > 1)
                || handshake.hostsWithoutStore().stream()
                        .map(ContactPoint::toString)
                        .anyMatch(host -> members.stream().noneMatch(member -> member.endsWith("@" + host)));
    }

    /** Members without a store may also be what is left of this store's cluster. */
    private Optional<Risk> findMembersWithoutStore() {
        List<Member> others = otherMembers();
        boolean isRecorded = formation
                .record()
                .filter(record -> record.clusterId() == formation.clusterId())
                .isPresent();
        return isRecorded || others.stream().anyMatch(member -> member.hasRole(RelayedWitness.ROLE))
                ? Optional.empty()
                : others.stream()
                        .filter(member -> !ReleaseRoles.hostsNothing(member.getRoles()))
                        .findFirst()
                        .map(member -> withoutStore(member.address().host().get() + ":"
                                + member.address().port().get()));
    }

    private static Risk withoutStore(String address) {
        return new Risk(
                "members-without-store",
                "this node has a store, but the running members of its cluster, such as " + address
                        + ", have none, so two clusters could form and run the same entities; stop those members before"
                        + " you start the first node with a store");
    }

    private List<Member> otherMembers() {
        Cluster cluster = Cluster.get(system);
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> !member.uniqueAddress().equals(cluster.selfUniqueAddress()))
                .toList();
    }
}
