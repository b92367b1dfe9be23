package dev.muster.runtime.kit;

import com.typesafe.config.Config;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.ReplicatedData;
import dev.muster.crdt.durable.DurableLog;
import dev.muster.crdt.simulation.SimulatedReplica;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.runtime.config.NodeConfig;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.Trace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replicated data of one simulation, which starts when it is first used. Each running node has a replica, and so
 * has the test. The test's replica is replaced when the last node stops, so that it does not keep data that a real
 * cluster would lose. A paused node goes on replicating, which stands in for the hand-over of its writes.
 */
public final class SimulatedReplication {
    private final SimulatedCluster cluster;

    /** The members, including those that have stopped and have not been removed yet. */
    private final Map<NodeId, SimulatedReplica> members = new LinkedHashMap<>();

    private final Map<SimulatedNode, SimulatedReplica> byNode = new LinkedHashMap<>();
    private final List<byte[]> logRecords = new ArrayList<>();

    private @Nullable NodeId logWriter;
    private @Nullable SimulatedReplica testReplica;
    private CompletableFuture<Boolean> testReplicaStarted = CompletableFuture.completedFuture(true);
    private long testReplicaCount;

    private SimulatedReplication(SimulatedCluster cluster) {
        this.cluster = cluster;
        cluster.scheduler().onClockSet(() -> members.values().forEach(SimulatedReplica::onClockSet));
        testReplica = joinTest();
        if (cluster.testNode().application() instanceof DeclaredApplication) { // An EntityKit has one replica.
            Stream.concat(cluster.runningNodes().stream(), cluster.replacedNodes().stream())
                    .forEach(node -> byNode.put(node, join(node.id(), () -> node)));
            cluster.replacedNodes().forEach(this::onNodeRemoved);
        }
    }

    /** Returns the data of a node, or that of the test. */
    public static ReplicatedData dataOf(SimulatedNode node) {
        SimulatedCluster cluster = node.cluster();
        SimulatedReplication replication =
                cluster.service(SimulatedReplication.class, () -> new SimulatedReplication(cluster));
        SimulatedReplica replica = replication.byNode.get(node);
        return Crdts.handlesOf(replica == null ? replication.awaitTestReplica() : replica);
    }

    static Optional<SimulatedReplication> ifUsed(SimulatedCluster cluster) {
        return cluster.findService(SimulatedReplication.class);
    }

    private SimulatedReplica awaitTestReplica() {
        if (testReplica == null) {
            CompletableFuture<Boolean> started = new CompletableFuture<>();
            testReplicaStarted = started;
            testReplica = joinTest();
            testReplica.whenStarted(() -> started.complete(true));
        }
        SimulatedReplica replica = testReplica;
        if (!testReplicaStarted.isDone() && !cluster.scheduler().isRunning()) {
            cluster.scheduler().beforeBlocking(testReplicaStarted, Long.MAX_VALUE);
            return awaitTestReplica();
        }
        return replica;
    }

    private SimulatedReplica joinTest() {
        return join(new NodeId("simulated", 1, (1L << 32) + ++testReplicaCount), cluster::testNode);
    }

    private SimulatedReplica join(NodeId id, Supplier<SimulatedNode> node) {
        Config config = node.get().application().config();
        Member member = new Member(id, node);
        SimulatedReplica joined = new SimulatedReplica(id, NodeConfig.replicationRoles(config), member, member);
        members.put(id, joined);
        for (SimulatedReplica other : members.values()) {
            joined.onMembershipEvent(new MembershipEvent.Up(other.id()));
            if (other.isClosed()) {
                joined.onMembershipEvent(new MembershipEvent.Unreachable(other.id()));
            }
        }
        announce(new MembershipEvent.Up(id));
        return joined;
    }

    private void announce(MembershipEvent event) {
        members.values().stream()
                .filter(member -> !member.isClosed())
                .forEach(member -> member.onMembershipEvent(event));
    }

    void onNodeStarted(SimulatedNode node) {
        SimulatedReplica replica = join(node.id(), () -> node);
        byNode.put(node, replica);
        replica.whenStarted(node.holdStart());
    }

    void onNodeStopped(SimulatedNode node) {
        SimulatedReplica replica = byNode.get(node);
        if (replica == null || replica.isClosed()) {
            return;
        }
        replica.stop();
        if (!members.containsKey(node.id())) {
            return;
        } else if (!cluster.runningNodes().isEmpty()) {
            announce(new MembershipEvent.Unreachable(node.id()));
            return;
        }
        members.values().forEach(SimulatedReplica::stop);
        members.clear();
        testReplica = null;
        testReplicaStarted.complete(false);
    }

    void onNodeRemoved(SimulatedNode node) {
        if (members.remove(node.id()) != null) {
            announce(new MembershipEvent.Removed(node.id()));
        }
    }

    List<String> describeUnfinishedWork() {
        return members.values().stream().anyMatch(member -> !member.isClosed() && member.isBusy())
                ? List.of("replicated data is on its way")
                : List.of();
    }

    /** One replica's connection to the simulation and to the log of durable keys. */
    private final class Member implements SimulatedReplica.Host, DurableLog {
        private final NodeId id;
        private final Supplier<SimulatedNode> node;

        Member(NodeId id, Supplier<SimulatedNode> node) {
            this.id = id;
            this.node = node;
        }

        @Override
        public long nanoTime() {
            return cluster.scheduler().nanoTime();
        }

        @Override
        public long currentTimeMillis() {
            return cluster.scheduler().currentTimeMillis();
        }

        @Override
        public void execute(Runnable task) {
            cluster.runOnKitThread(
                    "used replicated data", () -> cluster.scheduler().execute(task));
        }

        @Override
        public void callBack(Runnable task) {
            node.get().executor().execute(task);
        }

        @Override
        public void schedule(Duration delay, boolean isRoutine, Runnable task) {
            Runnable start = () -> cluster.scheduler().runAfter(delay.toNanos(), task);
            if (isRoutine) {
                cluster.scheduler().scheduleAsHeartbeat(start);
            } else {
                start.run();
            }
        }

        @Override
        public void send(NodeId to, boolean isRoutine, Consumer<SimulatedReplica> arrival) {
            String sender = node.get().name();
            String receiverName = cluster.findMemberName(to.uid()).orElse(Trace.TEST);
            cluster.transmit("replicated data from " + sender + " to " + receiverName, sender, isRoutine, () -> {
                SimulatedReplica receiver = members.get(to);
                if (receiver != null && !receiver.isClosed()) {
                    arrival.accept(receiver);
                }
            });
        }

        @Override
        public Collection<SimulatedReplica> members() {
            return members.values();
        }

        @Override
        public <T> CompletableFuture<T> newFuture() {
            return cluster.scheduler().newFuture();
        }

        @Override
        public CompletionStage<List<byte[]>> open() {
            logWriter = isMember() ? id : logWriter;
            return CompletableFuture.completedFuture(List.copyOf(logRecords));
        }

        @Override
        public CompletionStage<Void> append(byte[] record) {
            return ifWriter(() -> logRecords.add(record));
        }

        @Override
        public CompletionStage<Void> keepLast(int records) {
            return ifWriter(
                    () -> logRecords.subList(0, logRecords.size() - records).clear());
        }

        private boolean isMember() {
            SimulatedReplica replica = members.get(id);
            return replica != null && !replica.isClosed();
        }

        private CompletionStage<Void> ifWriter(Runnable change) {
            if (!isMember()) {
                return new CompletableFuture<>();
            } else if (!id.equals(logWriter)) {
                return CompletableFuture.failedFuture(new IllegalStateException("another member has opened the log"));
            }
            change.run();
            return CompletableFuture.completedFuture(null);
        }
    }
}
