package dev.muster.runtime.join;

import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth;
import dev.muster.membership.record.ActivityWitness;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.ClusterRecordCodec;
import dev.muster.membership.record.NoStoreAccessException;
import dev.muster.membership.record.Witness;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;

/**
 * Gives a member without a store access to the cluster record, through any member that has one. Thread safe.
 *
 * <p>Only a recorded voter may change the record, and a new member gets no lease until it is recorded. Without this
 * relay, a cluster whose hosts had all gone would have only voters that cannot write, and could never admit a host
 * again. The relay does not change the protocol: the store still performs each compare-and-set, and a lost request or
 * reply is a store timeout like any other.
 */
public final class RelayedWitness implements ActivityWitness {
    /** The role of the members that have a store, to which they relay requests. */
    public static final String ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "record-relay";

    private static final String ACTOR_NAME = "muster-cluster-record";
    private static final int VERSION = 1;
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final ActorSystem system;
    private final boolean hasOwnStore;
    private final AtomicBoolean hasBeenRead = new AtomicBoolean();

    RelayedWitness(ActorSystem system, boolean hasOwnStore) {
        this.hasOwnStore = hasOwnStore;
        this.system = system;
    }

    /** Returns access to this node's own store that falls back on the other members. */
    static Witness asFallbackFor(ActorSystem system, Witness store) {
        return new FallbackWitness(store, new RelayedWitness(system, true), NodeThreads.of(system));
    }

    /** Starts relaying the requests of other members to this node's store. */
    static void serve(ActorSystem system, Witness store) {
        ((ExtendedActorSystem) system)
                .systemActorOf(Props.create(RelayActor.class, () -> new RelayActor(store)), ACTOR_NAME);
    }

    /**
     * Cluster formation reads first, before this node can reach any store. It is told that no record is kept, and so
     * proceeds without one and does not read again. Later reads fail while there is no relay, and are retried.
     */
    @Override
    public CompletionStage<ClusterRecord> read() {
        boolean isFormation =
                !hasOwnStore && !hasBeenRead.getAndSet(true) && findRelays().isEmpty();
        return isFormation ? CompletableFuture.completedFuture(ClusterRecord.UNKEPT) : askAnyRelay(null);
    }

    @Override
    public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
        return askAnyRelay(next);
    }

    /** This node cannot observe the store, so it leaves the replacement of such a cluster to the members that can. */
    @Override
    public CompletionStage<Boolean> isEarlierReleaseActive(ClusterRecord record, boolean mayShareLocks) {
        return CompletableFuture.completedFuture(true);
    }

    /**
     * For a node that hosts nothing, this includes a member that has been restarted. Its successor relays requests
     * before it joins, and cannot join until this node has removed the member, which may take a write.
     */
    private List<Member> findRelays() {
        CurrentClusterState state = Cluster.get(system).state();
        Set<Member> unreachable = state.getUnreachable();
        List<Member> relays = new ArrayList<>();
        for (Member member : state.getMembers()) {
            if (member.hasRole(ROLE)
                    && !member.address().equals(Cluster.get(system).selfAddress())
                    && !member.status().equals(MemberStatus.down())
                    && (hasSuccessor(member) ? !hasOwnStore : !unreachable.contains(member))) {
                relays.add(member);
            }
        }
        return relays;
    }

    private boolean hasSuccessor(Member member) {
        NodeId node = MembershipView.toNodeId(member.uniqueAddress());
        return livePeers().anyMatch(peer -> peer.contactPoint().equals(node.contactPoint()) && !peer.equals(node));
    }

    private Stream<NodeId> livePeers() {
        return SwimExtension.get(system).health().peers().stream()
                .filter(peer -> peer.liveness() == PeerHealth.Liveness.ALIVE)
                .map(PeerHealth::node);
    }

    private CompletionStage<ClusterRecord> askAnyRelay(@Nullable ClusterRecord next) {
        List<Member> relays = findRelays();
        if (relays.isEmpty()) {
            return CompletableFuture.failedFuture(new NoStoreAccessException());
        }
        return ask(
                relays.get(ThreadLocalRandom.current().nextInt(relays.size())).address(), next);
    }

    /** Returns whether a randomly chosen live node that is not a member can read the record. The stage never fails. */
    CompletionStage<Boolean> doesOutsiderReachStore() {
        Cluster cluster = Cluster.get(system);
        Set<NodeId> members = new HashSet<>();
        cluster.state().getMembers().forEach(member -> members.add(MembershipView.toNodeId(member.uniqueAddress())));
        List<NodeId> outsiders =
                livePeers().filter(node -> !members.contains(node)).toList();
        if (members.isEmpty() || outsiders.isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        NodeId node = outsiders.get(ThreadLocalRandom.current().nextInt(outsiders.size()));
        Address address = new Address(cluster.selfAddress().protocol(), system.name(), node.host(), node.port());
        return ask(address, null).handle((record, failure) -> failure == null);
    }

    private CompletionStage<ClusterRecord> ask(Address relay, @Nullable ClusterRecord next) {
        return Patterns.ask(system.actorSelection(relay + "/system/" + ACTOR_NAME), encode(next), TIMEOUT)
                .thenApply(reply -> {
                    ClusterRecord stored = reply instanceof byte[] bytes ? decode(bytes) : null;
                    if (stored != null) {
                        return stored;
                    }
                    throw new IllegalStateException(relay.hostPort() + " failed to reach its store");
                });
    }

    /** A request without a record is a read, and a reply without one reports that the store has failed. */
    private static byte[] encode(@Nullable ClusterRecord record) {
        FrameWriter frame = new FrameWriter(VERSION);
        Extensions.NONE.write(frame);
        frame.writeVarint(record == null ? 0 : 1);
        if (record != null) {
            ClusterRecordCodec.write(frame, record);
        }
        return frame.finish();
    }

    private static @Nullable ClusterRecord decode(byte[] bytes) {
        FrameReader frame = FrameReader.ofVersion(bytes, VERSION);
        Extensions.read(frame, 0);
        ClusterRecord record = frame.readVarintAtMost(1) == 1 ? ClusterRecordCodec.read(frame) : null;
        frame.expectEnd();
        return record;
    }

    private static final class RelayActor extends AbstractActor {
        private final Witness store;

        RelayActor(Witness store) {
            this.store = store;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder().match(byte[].class, this::onRequest).build();
        }

        private void onRequest(byte[] request) {
            ActorRef requester = getSender();
            CompletionStage<?> unused = CompletableFuture.completedFuture(request)
                    .thenCompose(bytes -> {
                        ClusterRecord next = decode(bytes);
                        return next == null ? store.read() : store.replace(next);
                    })
                    .whenComplete((record, failure) ->
                            requester.tell(encode(failure == null ? record : null), ActorRef.noSender()));
        }
    }
}
