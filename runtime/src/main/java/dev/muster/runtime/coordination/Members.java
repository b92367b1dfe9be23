package dev.muster.runtime.coordination;

import dev.muster.membership.NodeLease;
import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.release.ReleaseRoles;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.jspecify.annotations.Nullable;

/** What the locks on this node know of the nodes that claim them, each by the uid of its run. {@link MembersActor} keeps it up to date. Thread safe. */
final class Members {
    /** An end that is forgotten is found out again. */
    private static final int MOST_ENDED = 10_000;

    private final Map<Long, Member> present = new ConcurrentHashMap<>();
    private final Set<Long> ended = new LinkedHashSet<>();
    /** The ids of the locks on this node that somebody waits for. */
    private final Set<String> watching = ConcurrentHashMap.newKeySet();

    private volatile @Nullable ActorRef actor;

    /** Follows the cluster of a node, in place of any that was given up before it had joined. */
    void follow(ActorSystem<?> system, Sharding sharding) {
        present.clear();
        Props props = Props.create(MembersActor.class, () -> new MembersActor(this, NodeLease.of(system), sharding));
        actor = ((ExtendedActorSystem) system.classicSystem()).systemActorOf(props, "muster-lock-members");
    }

    boolean isMember(long node) {
        return present.containsKey(node);
    }

    /** Whether it is certain that a node can never act again. Of one that is unknown here, this begins to find it out. */
    synchronized boolean hasEnded(long node) {
        boolean hasEnded = ended.contains(node);
        ActorRef checker = actor;
        if (!hasEnded && !isMember(node) && checker != null) {
            checker.tell(new MembersActor.Check(node), ActorRef.noSender());
        }
        return hasEnded;
    }

    /** The members, the oldest first. */
    List<Candidate> candidates() {
        return present.values().stream()
                .sorted(Member.ageOrdering())
                .map(member -> new Candidate(
                        uidOf(member), ReleaseRoles.protocolHash(member.getRoles()) + " " + member.appVersion()))
                .toList();
    }

    /** A node as an error message names it. */
    String describe(long node) {
        Member member = present.get(node);
        return member == null
                ? "a node that is no member"
                : MembershipView.nodeOf(member.uniqueAddress()).address();
    }

    /** Has a lock woken when a node ends. */
    void watch(String id) {
        watching.add(id);
    }

    void unwatch(String id) {
        watching.remove(id);
    }

    void put(Member member) {
        present.put(uidOf(member), member);
    }

    void remove(long node) {
        present.remove(node);
    }

    /** Notes that a node has ended, and returns the ids of the locks to wake. */
    synchronized List<String> end(long node) {
        ended.add(node);
        if (ended.size() > MOST_ENDED) {
            ended.remove(ended.iterator().next());
        }
        List<String> woken = List.copyOf(watching);
        woken.forEach(watching::remove);
        return woken;
    }

    static long uidOf(Member member) {
        return member.uniqueAddress().longUid();
    }
}
