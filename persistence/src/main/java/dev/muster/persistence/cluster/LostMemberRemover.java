package dev.muster.persistence.cluster;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.record.Witness;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Removes permanently lost members from a cluster's record, even if they make up half of the cluster or more. The
 * removal fails if one of them accepts a connection, or if the record changes during the wait. It cannot detect members
 * that are running but unreachable from this machine.
 */
final class LostMemberRemover {
    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    private final Witness witness;
    private final Duration leaseDuration;

    /**
     * Creates a remover.
     *
     * @param leaseDuration how long a member may keep acting after it has lost contact with the others
     */
    LostMemberRemover(Witness witness, Duration leaseDuration) {
        this.witness = witness;
        this.leaseDuration = leaseDuration;
    }

    /**
     * Reads the current record.
     *
     * @throws IllegalStateException if the store does not respond or has no record of the cluster
     */
    ClusterRecord readRecord() {
        return awaitRecord(witness::read);
    }

    /**
     * Waits for the leases of the members at {@code addresses} to expire, and then records them as removed.
     *
     * @return the updated record
     * @throws IllegalArgumentException if no member is recorded at one of the addresses
     * @throws IllegalStateException if one of the members accepts a connection, or the record changes in the meantime
     */
    ClusterRecord removeMembers(List<String> addresses) throws InterruptedException {
        ClusterRecord before = readRecord();
        SortedSet<NodeId> lost = findVoters(addresses, before);
        requireUnreachable(lost);
        Thread.sleep(leaseDuration.toMillis());
        requireUnreachable(lost);
        SortedSet<NodeId> remaining = new TreeSet<>(before.voters());
        remaining.removeAll(lost);
        List<NodeId> removed = new ArrayList<>(before.out());
        removed.addAll(lost);
        ClusterRecord next = RecordFlags.withoutChallenge(before.next(before.clusterId(), remaining, removed));
        ClusterRecord stored = awaitRecord(() -> witness.replace(next));
        if (stored.revision() != next.revision() || !stored.voters().equals(remaining)) {
            throw new IllegalStateException(
                    "the record changed during the wait, so the cluster is recovering by itself; "
                            + "check it again with 'show'");
        }
        return stored;
    }

    static SortedSet<NodeId> findVoters(List<String> addresses, ClusterRecord record) {
        SortedSet<NodeId> found = new TreeSet<>();
        for (String address : addresses) {
            List<NodeId> matches = record.voters().stream()
                    .filter(voter -> voter.address().equals(address))
                    .toList();
            if (matches.isEmpty()) {
                throw new IllegalArgumentException(
                        "no member is recorded at '" + address + "'; the recorded members are "
                                + record.voters().stream().map(NodeId::address).toList());
            }
            found.addAll(matches);
        }
        return found;
    }

    private static void requireUnreachable(SortedSet<NodeId> lost) {
        for (NodeId node : lost) {
            if (acceptsConnections(node)) {
                throw new IllegalStateException(
                        node.address() + " accepts connections, so it is not lost; stop it first");
            }
        }
    }

    private static boolean acceptsConnections(NodeId node) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(node.host(), node.port()), CONNECT_TIMEOUT_MILLIS);
            return true;
        } catch (IOException unreachable) {
            return false;
        }
    }

    private static ClusterRecord awaitRecord(Supplier<CompletionStage<ClusterRecord>> request) {
        ClusterRecord record;
        try {
            record = request.get().toCompletableFuture().join();
        } catch (CompletionException failure) {
            throw new IllegalStateException("the store did not respond: " + failure.getCause(), failure);
        }
        if (record.revision() < 1) {
            throw new IllegalStateException("the store has no record of a cluster with that name; check the spelling");
        }
        return record;
    }
}
