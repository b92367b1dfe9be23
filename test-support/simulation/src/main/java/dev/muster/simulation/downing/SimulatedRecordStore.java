package dev.muster.simulation.downing;

import dev.muster.membership.record.ClusterRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * A simulated database that holds one record, which identifies the active cluster, and updates it by compare-and-set.
 * Network cuts between nodes do not affect it. It has faults of its own: some requests are executed only after the
 * caller has timed out, some replies are lost, and at times it is unreachable for some or all nodes.
 */
final class SimulatedRecordStore {
    private static final long REQUEST_TIMEOUT_NANOS = 2_000 * DowningWorld.MILLISECOND;
    private static final long MAX_DELAY_NANOS = 20 * DowningWorld.MILLISECOND;
    private static final long MAX_SLOW_REQUEST_NANOS = 6_000 * DowningWorld.MILLISECOND;
    private static final int MAX_OUTAGES = 3;

    private final DowningWorld world;
    private final SplittableRandom random;
    private final List<StoreOutage> outages = new ArrayList<>();
    private ClusterRecord currentRecord = ClusterRecord.NONE;
    private boolean isReliable;
    /** For each node that has had one, the time of its latest request that gets no reply. */
    private final Map<Integer, Long> lastFailureNanos = new HashMap<>();

    /** A period in which the store is unreachable from the addresses in the bit mask. */
    private record StoreOutage(long fromNanos, long untilNanos, long addresses) {}

    SimulatedRecordStore(DowningWorld world) {
        this.world = world;
        this.random = world.network.newRandomStream("store");
        long chaosNanos = world.plan.chaosNanos();
        for (int count = random.nextInt(MAX_OUTAGES + 1); count > 0; count--) {
            long fromNanos = random.nextLong(chaosNanos);
            long addresses = random.nextBoolean() ? -1 : random.nextLong();
            outages.add(new StoreOutage(fromNanos, fromNanos + random.nextLong(1 + chaosNanos - fromNanos), addresses));
        }
    }

    /** Replaces the random outages with one period in which no node reaches the store. */
    void setOutage(long fromNanos, long untilNanos) {
        setOutage(fromNanos, untilNanos, -1);
    }

    /** Replaces the random outages with one for the addresses in a bit mask. */
    void setOutage(long fromNanos, long untilNanos, long addresses) {
        outages.clear();
        outages.add(new StoreOutage(fromNanos, untilNanos, addresses));
    }

    ClusterRecord record() {
        return currentRecord;
    }

    /** Stops delaying requests and losing replies. */
    void makeReliable() {
        isReliable = true;
    }

    /** Reads the record, and later calls either {@code onReply} with it or {@code onTimeout}. */
    void read(SimulatedDowningNode caller, Consumer<ClusterRecord> onReply, Runnable onTimeout) {
        sendRequest(caller, record -> record, onReply, onTimeout);
    }

    /**
     * Replaces the stored record if the revision of {@code next} is exactly one higher. Whether or not it was replaced,
     * the reply contains the record that is now stored.
     */
    void compareAndSet(
            SimulatedDowningNode caller, ClusterRecord next, Consumer<ClusterRecord> onReply, Runnable onTimeout) {
        sendRequest(caller, record -> record.revision() == next.revision() - 1 ? next : record, onReply, onTimeout);
    }

    private void sendRequest(
            SimulatedDowningNode caller,
            UnaryOperator<ClusterRecord> change,
            Consumer<ClusterRecord> onReply,
            Runnable onTimeout) {
        int percentile = isReliable ? 50 : random.nextInt(100);
        long requestDelayNanos = 1 + random.nextLong(percentile < 3 ? MAX_SLOW_REQUEST_NANOS : MAX_DELAY_NANOS);
        long replyDelayNanos = 1 + random.nextLong(MAX_DELAY_NANOS);
        boolean isReachable = isReachable(caller);
        boolean getsReply =
                isReachable && percentile < 95 && requestDelayNanos + replyDelayNanos < REQUEST_TIMEOUT_NANOS;
        long sentNanos = world.network.nowNanos();
        if (isReachable) {
            world.network.scheduleAt(sentNanos + requestDelayNanos, () -> {
                currentRecord = change.apply(currentRecord);
                ClusterRecord found = currentRecord;
                if (getsReply && !caller.isTerminated()) {
                    world.network.scheduleTimer(caller.name, replyDelayNanos, () -> onReply.accept(found));
                }
            });
        }
        if (!getsReply) {
            lastFailureNanos.put(caller.nodeIndex, sentNanos);
            world.network.scheduleTimer(caller.name, REQUEST_TIMEOUT_NANOS, onTimeout);
        }
    }

    /** Returns whether the record holds another cluster than that of {@code node}, whose requests are failing. */
    boolean isReplacedDuringOutage(SimulatedDowningNode node) {
        Long failureNanos = lastFailureNanos.get(node.nodeIndex);
        return currentRecord.clusterId() != node.clusterId()
                && failureNanos != null
                && world.network.nowNanos() - failureNanos < 3 * REQUEST_TIMEOUT_NANOS;
    }

    private boolean isReachable(SimulatedDowningNode caller) {
        long nowNanos = world.network.nowNanos();
        int address = world.nodeTable.addressOf(caller.nodeIndex);
        return outages.stream()
                .noneMatch(storeOutage -> BitMasks.contains(storeOutage.addresses(), address)
                        && nowNanos >= storeOutage.fromNanos()
                        && nowNanos < storeOutage.untilNanos());
    }

    @Override
    public String toString() {
        return currentRecord.toString();
    }
}
