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
final class LostMembers {
    private static final int PORT_TIMEOUT_MILLIS = 1_000;

    private final Witness witness;
    private final Duration patience;

    /** {@code patience} is how long somebody may act who has lost touch with the others. */
    LostMembers(Witness witness, Duration patience) {
        this.witness = witness;
        this.patience = patience;
    }

    /**
     * The record as it is.
     *
     * @throws IllegalStateException if the store does not answer, or keeps none
     */
    ClusterRecord record() {
        return answered(witness::read);
    }

    /**
     * Records that the members at {@code addresses} are out.
     *
     * @return the record from now on
     * @throws IllegalArgumentException if nobody is recorded at one of them
     * @throws IllegalStateException if one of them answers, or the record changes meanwhile
     */
    ClusterRecord goOnWithout(List<String> addresses) throws InterruptedException {
        ClusterRecord before = record();
        SortedSet<NodeId> lost = at(addresses, before);
        requireSilence(lost);
        Thread.sleep(patience.toMillis());
        requireSilence(lost);
        SortedSet<NodeId> rest = new TreeSet<>(before.voters());
        rest.removeAll(lost);
        List<NodeId> out = new ArrayList<>(before.out());
        out.addAll(lost);
        ClusterRecord next = before.next(before.clusterId(), rest, out);
        ClusterRecord present = answered(() -> witness.replace(next));
        if (!present.equals(next)) {
            throw new IllegalStateException(
                    "the record has changed meanwhile, so the cluster goes on by itself: look again with 'show'");
        }
        return present;
    }

    /** The voters at these addresses. */
    static SortedSet<NodeId> at(List<String> addresses, ClusterRecord record) {
        SortedSet<NodeId> found = new TreeSet<>();
        for (String address : addresses) {
            List<NodeId> there = record.voters().stream()
                    .filter(voter -> voter.address().equals(address))
                    .toList();
            if (there.isEmpty()) {
                throw new IllegalArgumentException("no member is recorded at '" + address + "'; recorded are "
                        + record.voters().stream().map(NodeId::address).toList());
            }
            found.addAll(there);
        }
        return found;
    }

    private static void requireSilence(SortedSet<NodeId> lost) {
        for (NodeId node : lost) {
            if (answers(node)) {
                throw new IllegalStateException(node.address() + " answers, so it is not lost; stop it first");
            }
        }
    }

    private static boolean answers(NodeId node) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(node.host(), node.port()), PORT_TIMEOUT_MILLIS);
            return true;
        } catch (IOException silent) {
            return false;
        }
    }

    private static ClusterRecord answered(Supplier<CompletionStage<ClusterRecord>> question) {
        ClusterRecord record;
        try {
            record = question.get().toCompletableFuture().join();
        } catch (CompletionException failure) {
            throw new IllegalStateException("the store does not answer: " + failure.getCause(), failure);
        }
        if (record.revision() < 1) {
            throw new IllegalStateException(
                    "the store keeps no record of a cluster of that name; was its name mistyped?");
        }
        return record;
    }
}
