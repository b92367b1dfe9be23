package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.DurableSchedule.SET;
import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.threads.SteadyClock;
import dev.muster.simulation.downing.LeaseTrafficRun;
import dev.muster.simulation.downing.Processor;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** Runs leases and replication together, on processors that are charged for every message. */
final class LoadedCluster {
    private static final long TICK_NANOS = 250 * MILLI;
    private static final long EAGER_REPEAT_NANOS = 62 * MILLI;

    final LeaseTrafficRun run;

    /** The planted fault: a batch is sent again and again until its acknowledgment has arrived. */
    boolean repeatsEagerly;

    long messages;

    private final List<Processor> processors = new ArrayList<>();
    private final Map<NodeId, Replica> replicas = new TreeMap<>();
    private final SplittableRandom random;
    private int writes;

    private record BatchId(NodeId to, long number) {}

    LoadedCluster(long seed, int nodes, int processorCount, long messageNanos) {
        random = new SplittableRandom(seed);
        run = new LeaseTrafficRun(seed, nodes);
        IntStream.range(0, processorCount).forEach(any -> processors.add(new Processor(messageNanos)));
        run.nodes().forEach(node -> replicas.put(node.id, new Replica(node)));
        replicas.values().forEach(Replica::start);
        run.runFor(10 * SECOND);
        for (int index = 0; index < nodes; index++) {
            run.nodes().get(index).processor = processors.get(index % processorCount);
        }
    }

    /** Adds twenty elements per second through random nodes. */
    void writeFor(int seconds) {
        for (int count = 0; count < 20 * seconds; count++) {
            List<LeaseTrafficRun.Node> nodes = run.nodes();
            replicas.get(nodes.get(random.nextInt(nodes.size())).id).add(writes++);
            run.runFor(50 * MILLI);
        }
    }

    /** Kills every fourth node, including the root of the tree. The others suspect them within two seconds. */
    void killQuarter() {
        List<NodeId> victims = IntStream.range(0, replicas.size() / 4)
                .mapToObj(index -> run.nodes().get(4 * index).id)
                .toList();
        run.kill(victims);
        victims.forEach(replicas::remove);
        for (Replica replica : replicas.values()) {
            run.schedule(
                    SECOND + random.nextLong(SECOND),
                    () -> victims.forEach(victim -> replica.replicator.onMembershipEvent(
                            run.nowNanos(), new MembershipEvent.Suspected(victim))));
        }
    }

    /** Returns whether every running node has the writes from this number on. */
    boolean haveAllWritesFrom(int number) {
        return replicas.values().stream()
                .allMatch(replica -> IntStream.range(number, writes)
                        .allMatch(write -> AWSet.in(replica.store.shard(SET.shard()), SET)
                                .contains(DurableSchedule.element(write))));
    }

    int writeCount() {
        return writes;
    }

    long longestQueueNanos() {
        return processors.stream()
                .mapToLong(processor -> processor.queuedNanos(run.nowNanos()))
                .max()
                .orElseThrow();
    }

    /** Drives a replicator as its resting actor does. */
    private final class Replica {
        final LeaseTrafficRun.Node node;
        final CrdtStore store;
        final Replicator replicator;
        final Set<BatchId> unacknowledged = new HashSet<>();
        int memberCount;
        boolean isWakeUpSet;

        Replica(LeaseTrafficRun.Node node) {
            this.node = node;
            LongSupplier millis = () -> run.nowNanos() / MILLI;
            store = new CrdtStore(
                    node.id.uid(), new HybridClock(60_000), millis, new SteadyClock(millis, run::nowNanos));
            replicator = new Replicator(node.id, store, CrdtSettings.lan(), random.split());
        }

        void start() {
            updateMembers();
            tickAfter(random.nextLong(TICK_NANOS));
        }

        void add(int number) {
            store.write(
                    SET.shard(), shard -> AWSet.in(shard, SET).added(store.replica(), DurableSchedule.element(number)));
            store.drainDirtyShards(replicator::onLocalWrite);
            send(replicator.tick(run.nowNanos()));
        }

        private void tickAfter(long delayNanos) {
            run.schedule(delayNanos, () -> {
                if (replicas.containsKey(node.id)) {
                    updateMembers();
                    send(replicator.tick(run.nowNanos()));
                    tickAfter(TICK_NANOS);
                }
            });
        }

        private void updateMembers() {
            Set<NodeId> seen = node.members();
            if (seen.size() != memberCount) {
                memberCount = seen.size();
                SortedMap<NodeId, MemberCapabilities> members = new TreeMap<>();
                seen.forEach(member -> members.put(member, MemberCapabilities.PRESUMED));
                replicator.onMembersChanged(run.nowNanos(), members);
            }
        }

        private void send(List<AddressedMessage> outgoing) {
            for (AddressedMessage addressed : outgoing) {
                if (repeatsEagerly && addressed.message() instanceof ReplicationMessage.Deltas deltas) {
                    unacknowledged.add(new BatchId(addressed.to(), deltas.batchId()));
                    repeatLater(addressed, deltas.batchId());
                }
                transmit(addressed);
            }
            replicator.nanosUntilHeldChanges(run.nowNanos()).ifPresent(this::wakeUpAfter);
        }

        private void wakeUpAfter(long delayNanos) {
            if (!isWakeUpSet) {
                isWakeUpSet = true;
                run.schedule(delayNanos, () -> {
                    isWakeUpSet = false;
                    send(replicator.tick(run.nowNanos()));
                });
            }
        }

        private void repeatLater(AddressedMessage addressed, long batchId) {
            run.schedule(EAGER_REPEAT_NANOS, () -> {
                if (replicas.containsKey(addressed.to())
                        && unacknowledged.contains(new BatchId(addressed.to(), batchId))) {
                    transmit(addressed);
                    repeatLater(addressed, batchId);
                }
            });
        }

        private void transmit(AddressedMessage addressed) {
            messages++;
            node.sendBulk(addressed.to(), () -> replicas.get(addressed.to()).receive(node.id, addressed.message()));
        }

        private void receive(NodeId from, ReplicationMessage message) {
            if (message instanceof ReplicationMessage.Ack ack) {
                unacknowledged.remove(new BatchId(from, ack.batchId()));
            }
            send(replicator.receive(run.nowNanos(), from, message));
        }
    }
}
