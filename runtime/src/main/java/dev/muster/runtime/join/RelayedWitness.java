package dev.muster.runtime.join;

import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth;
import dev.muster.membership.record.ActivityWitness;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.NoStoreAccessException;
import dev.muster.membership.record.Witness;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.threads.NodeThreads;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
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

/**
 * Gives a member without a store access to the cluster record, through any member that has one. Thread safe.
 *
 * <p>Only a recorded voter may change the record, and a new member gets no lease until it is recorded. Without this
 * relay, a cluster whose hosts had all gone would have only voters that cannot write, and could never admit a host
 * again. The relay does not change the protocol: the store still performs each compare-and-set, and a lost request or
 * reply is a store timeout like any other.
 */
public final class RelayedWitness implements ActivityWitness {
    /** The role of the members that relay requests to their store. */
    public static final String ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "record-relay";

    private static final String ACTOR_NAME = "muster-record-relay";
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** Requests a read. Any other request is an encoded record to write. */
    private static final byte[] READ = new byte[0];

    /** The reply to a request that failed in the store. Any other reply is an encoded record. */
    private static final byte[] FAILED = new byte[0];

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
        return isFormation ? CompletableFuture.completedFuture(ClusterRecord.UNKEPT) : askAnyRelay(READ);
    }

    @Override
    public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
        return askAnyRelay(encode(next));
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

    private CompletionStage<ClusterRecord> askAnyRelay(byte[] request) {
        List<Member> relays = findRelays();
        if (relays.isEmpty()) {
            return CompletableFuture.failedFuture(new NoStoreAccessException());
        }
        return ask(
                relays.get(ThreadLocalRandom.current().nextInt(relays.size())).address(), request);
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
        return ask(address, READ).handle((record, failure) -> failure == null);
    }

    private CompletionStage<ClusterRecord> ask(Address relay, byte[] request) {
        return Patterns.ask(system.actorSelection(relay + "/system/" + ACTOR_NAME), request, TIMEOUT)
                .thenApply(reply -> {
                    if (reply instanceof byte[] bytes && bytes.length > 0) {
                        return decode(bytes);
                    }
                    throw new IllegalStateException(relay.hostPort() + " failed to reach its store");
                });
    }

    private static byte[] encode(ClusterRecord record) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeLong(record.revision());
            out.writeLong(record.clusterId());
            writeNodes(out, record.voters());
            writeNodes(out, record.out());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static void writeNodes(DataOutputStream out, Collection<NodeId> nodes) throws IOException {
        out.writeShort(nodes.size());
        for (NodeId node : nodes) {
            out.writeUTF(node.host());
            out.writeInt(node.port());
            out.writeLong(node.uid());
        }
    }

    private static ClusterRecord decode(byte[] bytes) {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            return new ClusterRecord(in.readLong(), in.readLong(), new TreeSet<>(readNodes(in)), readNodes(in));
        } catch (IOException e) {
            throw new UncheckedIOException("Received a malformed cluster record", e);
        }
    }

    private static List<NodeId> readNodes(DataInputStream in) throws IOException {
        List<NodeId> nodes = new ArrayList<>();
        for (int remaining = in.readUnsignedShort(); remaining > 0; remaining--) {
            nodes.add(new NodeId(in.readUTF(), in.readInt(), in.readLong()));
        }
        return nodes;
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
                    .thenCompose(bytes -> bytes.length == 0 ? store.read() : store.replace(decode(bytes)))
                    .whenComplete((record, failure) ->
                            requester.tell(failure == null ? encode(record) : FAILED, ActorRef.noSender()));
        }
    }
}
