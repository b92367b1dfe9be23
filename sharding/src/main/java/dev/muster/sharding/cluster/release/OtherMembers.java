package dev.muster.sharding.cluster.release;

import dev.muster.membership.NodeLease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.pattern.Patterns;

/** The members that run another release than this node. Thread safe. */
public final class OtherMembers {
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

    private final ActorSystem system;
    private final Cluster cluster;
    private final NodeLease lease;
    private final String protocolHash;

    public OtherMembers(ActorSystem system, String protocolHash) {
        this.system = system;
        this.cluster = Cluster.get(system);
        this.lease = NodeLease.of(Adapter.toTyped(system));
        this.protocolHash = protocolHash;
    }

    /** Returns their protocol hashes. */
    public Set<String> hashes() {
        return members().stream()
                .filter(this::isOther)
                .map(member -> ReleaseRoles.protocolHash(member.getRoles()))
                .collect(Collectors.toSet());
    }

    /**
     * Returns whether all members run this release. This node must be up and hold its lease, because a node that is
     * leaving, or that was removed without noticing, can see a cluster without the other release too.
     */
    public boolean isSoleRelease() {
        List<Member> members = members();
        return members.stream()
                        .anyMatch(member -> member.uniqueAddress().equals(cluster.selfUniqueAddress())
                                && member.status().equals(MemberStatus.up()))
                && members.stream().noneMatch(this::isOther)
                && lease.isValid();
    }

    /**
     * Blocks until each of them has left, or has confirmed that it stores only what this release can read.
     *
     * @return a member that did neither in time
     */
    public Optional<Member> findUnrestricted(Duration timeout) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        Set<UniqueAddress> confirmed = new HashSet<>();
        while (true) {
            Optional<Member> next = members().stream()
                    .filter(member -> isOther(member) && !confirmed.contains(member.uniqueAddress()))
                    .findFirst();
            if (next.isEmpty() || System.nanoTime() - deadlineNanos >= 0) {

                return next;
            }
            if (confirms(next.get())) {
                confirmed.add(next.get().uniqueAddress());
            } else {
                Thread.sleep(RETRY_INTERVAL.toMillis());
            }
        }
    }

    private boolean confirms(Member member) {
        return Patterns.ask(
                        system.actorSelection(member.address() + "/system/" + ReleaseActor.NAME),
                        protocolHash,
                        ASK_TIMEOUT)
                .handle((reply, failure) -> reply instanceof Boolean isRestricted && isRestricted)
                .toCompletableFuture()
                .join();
    }

    private boolean isOther(Member member) {
        return ReleaseRoles.isOtherRelease(member.getRoles(), protocolHash);
    }

    private List<Member> members() {
        List<Member> members = new ArrayList<>();
        cluster.state().getMembers().forEach(members::add);
        return members;
    }
}
