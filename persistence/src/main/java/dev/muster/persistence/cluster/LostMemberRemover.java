package dev.muster.persistence.cluster;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.Witness;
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
 * Lets a cluster go on without members that are lost for good, though they are half of it or more. Refuses if one of them answers, or if
 * the record changes while it waits. It cannot see members that run where this machine does not reach them.
 */
final class LostMemberRemover {
    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    private final Witness witness;
    private final Duration leaseDuration;

    /** {@code leaseDuration} is how long somebody may act who has lost touch with the others. */
    LostMemberRemover(Witness witness, Duration leaseDuration) {
        this.witness = witness;
        this.leaseDuration = leaseDuration;
    }

    /**
     * The record as it is.
     *
     * @throws IllegalStateException if the store does not answer, or keeps none
     */
    ClusterRecord readRecord() {
        return awaitRecord(witness::read);
    }

    /**
     * Records that the members at {@code addresses} are out.
     *
     * @return the record from now on
     * @throws IllegalArgumentException if nobody is recorded at one of them
     * @throws IllegalStateException if one of them answers, or the record changes meanwhile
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
        ClusterRecord next = before.next(before.clusterId(), remaining, removed);
        ClusterRecord stored = awaitRecord(() -> witness.replace(next));
        if (!stored.equals(next)) {
            throw new IllegalStateException(
                    "the record changed during the wait, so the cluster is recovering by itself; "
                            + "check it again with 'show'");
        }
        return stored;
    }

    /** The voters at these addresses. */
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
