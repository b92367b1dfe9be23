package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.SwimState.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Repairs differences between member tables that gossip has missed.
 *
 * <p>An exchange has three steps. The initiator sends a checksum for each bucket of its table. The partner replies with
 * its member states in the buckets that differ, and the initiator then sends its own states for those buckets.
 *
 * <p>Every ack carries a digest of the sender's table, and an exchange starts when digests still differ after gossip
 * has settled. Each node also starts an exchange with a random member periodically, less often in larger clusters. Not
 * thread safe.
 */
final class AntiEntropyExchanger {
    /**
     * Up to this cluster size, the configured interval applies unchanged. Beyond it, the interval grows
     * logarithmically, like the push/pull interval of HashiCorp's memberlist.
     */
    private static final int MAX_UNSCALED_CLUSTER_SIZE = 32;

    private static final int MAX_STATE_BYTES_PER_PACKET = 32 * 1024;

    private final SwimState state;
    private long nextExchangeNanos;
    private long mismatchSinceNanos;
    private boolean hasDigestMismatch;

    AntiEntropyExchanger(SwimState state, long nowNanos) {
        this.state = state;
        this.nextExchangeNanos = nowNanos + state.random.nextLong(intervalNanos());
    }

    long nextTickNanos() {
        return nextExchangeNanos;
    }

    /**
     * Starts the periodic exchange and expires old tombstones if the interval has elapsed, and returns whether it had.
     */
    boolean tick(long nowNanos) {
        if (nowNanos - nextExchangeNanos < 0) {
            return false;
        }
        nextExchangeNanos = nowNanos + intervalNanos() * intervalMultiplier();
        state.table.expireTombstones(
                nowNanos, state.settings.exchange().tombstoneLife().toNanos());
        for (MemberState partner : state.pickRandomMembers(1, SwimState::isAlive)) {
            startExchange(partner.node());
        }
        return true;
    }

    /**
     * Compares the digest from an ack with the local one. Starts an exchange if digests have differed, and the local
     * table has not changed, for long enough that gossip should have settled.
     */
    void onDigestReceived(long nowNanos, NodeId from, long remoteDigest) {
        if (remoteDigest == state.digest() || !state.isEnabled(SwimRule.DIGESTS)) {
            hasDigestMismatch = false;
            return;
        }
        if (!hasDigestMismatch) {
            hasDigestMismatch = true;
            mismatchSinceNanos = nowNanos;
        }
        long settleNanos = gossipSettleTimeNanos();
        if (nowNanos - mismatchSinceNanos >= settleNanos && nowNanos - state.lastChangeNanos >= settleNanos) {
            mismatchSinceNanos = nowNanos;
            startExchange(from);
        }
    }

    /** Returns twice the time for which one update is gossiped. */
    private long gossipSettleTimeNanos() {
        return 2L * state.retransmitLimit() * state.settings.gossip().interval().toNanos();
    }

    /** Starts an exchange by sending all bucket checksums to {@code partner}. */
    void startExchange(NodeId partner) {
        state.increment(SwimCounter.EXCHANGES);
        state.sendWithoutQueuedGossip(partner, new SwimMessage.BucketChecksums(bucketChecksums()), List.of(state.self));
    }

    /**
     * Replies with the member states in the buckets that differ, and requests the sender's states for them. Each peer
     * is served at most twice per protocol period.
     */
    void onBucketChecksums(long nowNanos, NodeId from, List<Integer> remoteChecksums) {
        if (!tryAcquireRequestPermit(nowNanos, from)) {
            return;
        }
        List<Integer> localChecksums = bucketChecksums();
        List<Integer> mismatchedBuckets = new ArrayList<>();
        for (int bucket = 0; bucket < localChecksums.size(); bucket++) {
            if (!localChecksums.get(bucket).equals(remoteChecksums.get(bucket))) {
                mismatchedBuckets.add(bucket);
            }
        }
        if (!mismatchedBuckets.isEmpty()) {
            sendBucketStates(from, mismatchedBuckets, mismatchedBuckets);
        }
    }

    /** Performs the last step of an exchange. Each peer is served at most twice per protocol period. */
    void sendRequestedBuckets(long nowNanos, NodeId from, List<Integer> requestedBuckets) {
        if (!requestedBuckets.isEmpty() && tryAcquireRequestPermit(nowNanos, from)) {
            sendBucketStates(from, requestedBuckets, List.of());
        }
    }

    private boolean tryAcquireRequestPermit(long nowNanos, NodeId from) {
        Peer peer = state.getOrCreatePeer(from);
        if (peer.hasRequestedExchange && nowNanos - peer.lastExchangeRequestNanos < state.protocolPeriodNanos / 2) {
            return false;
        }
        peer.hasRequestedExchange = true;
        peer.lastExchangeRequestNanos = nowNanos;
        return true;
    }

    /**
     * Sends all member states in {@code buckets}, split into packets. The last packet requests {@code requestedBuckets}
     * in return.
     */
    private void sendBucketStates(NodeId to, List<Integer> buckets, List<Integer> requestedBuckets) {
        Set<Integer> selectedBuckets = new TreeSet<>(buckets);
        List<MemberState> batch = new ArrayList<>();
        int[] batchBytes = {0};
        if (selectedBuckets.contains(MemberTable.bucketOf(state.self.node()))) {
            batch.add(state.self);
        }
        state.table.forEachMatching(
                memberState -> selectedBuckets.contains(MemberTable.bucketOf(memberState.node())), memberState -> {
                    int size = PacketCodec.maxEncodedSize(memberState);
                    if (batch.size() == PacketCodec.MAX_STATES_PER_LIST
                            || batchBytes[0] + size > MAX_STATE_BYTES_PER_PACKET) {
                        state.sendWithoutQueuedGossip(to, new SwimMessage.BucketStates(batch, List.of()), List.of());
                        batch.clear();
                        batchBytes[0] = 0;
                    }
                    batchBytes[0] += size;
                    batch.add(memberState);
                });
        state.sendWithoutQueuedGossip(to, new SwimMessage.BucketStates(batch, requestedBuckets), List.of());
    }

    private List<Integer> bucketChecksums() {
        int ownBucket = MemberTable.bucketOf(state.self.node());
        List<Integer> checksums = new ArrayList<>(PacketCodec.BUCKETS);
        for (int bucket = 0; bucket < PacketCodec.BUCKETS; bucket++) {
            int selfHash = bucket == ownBucket ? (int) MemberTable.hash(state.self) : 0;
            checksums.add(state.table.bucketChecksum(bucket) + selfHash);
        }
        return checksums;
    }

    private long intervalNanos() {
        return state.settings.exchange().interval().toNanos();
    }

    private long intervalMultiplier() {
        int size = state.clusterSize();
        return size <= MAX_UNSCALED_CLUSTER_SIZE
                ? 1
                : (long) Math.ceil(StrictMath.log((double) size / MAX_UNSCALED_CLUSTER_SIZE) / StrictMath.log(2)) + 1;
    }
}
