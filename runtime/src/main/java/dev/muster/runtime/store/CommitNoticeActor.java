package dev.muster.runtime.store;

import dev.muster.persistence.store.CommitNotices;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;

/** Exchanges {@link CommitNotices} with the other members. A cluster that stores no events sends nothing. */
public final class CommitNoticeActor extends AbstractActor {

    /** The name is part of the actor path that other nodes send to, so it must not change. */
    private static final String NAME = "muster-commit-notices";

    /** A notice has no content, and Pekko serializes a string by itself. */
    private static final String NOTICE = "committed";

    private final Cluster cluster = Cluster.get(getContext().getSystem());
    private final CommitNotices notices = CommitNotices.of(getContext().getSystem());

    private enum Send implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    private record Members(Cluster cluster, ActorRef actor) implements CommitNotices.Peers {
        @Override
        public boolean allSendNotices() {
            ClusterEvent.CurrentClusterState state = cluster.state();
            return cluster.selfMember().status().equals(MemberStatus.up())
                    && state.unreachable().isEmpty();
        }

        @Override
        public void sendNotice() {
            actor.tell(Send.INSTANCE, ActorRef.noSender());
        }
    }

    private CommitNoticeActor() {}

    public static void start(ClassicActorSystemProvider provider) {
        ExtendedActorSystem system = (ExtendedActorSystem) provider.classicSystem();
        ActorRef actor = system.systemActorOf(Props.create(CommitNoticeActor.class, CommitNoticeActor::new), NAME);
        CommitNotices.of(system).connect(new Members(Cluster.get(system), actor));
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .matchEquals(Send.INSTANCE, send -> broadcast())
                .matchEquals(NOTICE, notice -> notices.onNoticeFrom(getSender()))
                .build();
    }

    private void broadcast() {
        ClusterEvent.CurrentClusterState state = cluster.state();
        for (Member member : state.getMembers()) {
            if (!member.address().equals(cluster.selfAddress())
                    && !state.unreachable().contains(member)) {
                getContext()
                        .actorSelection(getSelf().path().toStringWithAddress(member.address()))
                        .tell(NOTICE, getSelf());
            }
        }
    }
}
