package dev.muster.membership.formation;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that the store names, as seen by a node that is in no cluster. Another may take its place once half of
 * its voters are gone: the other half can act only if the store strikes these out, and it does one or the other. A
 * voter is gone when another run is at its address, when its port on this machine is closed, or when DNS, which has to
 * name all who run, names it no more. Silence proves nothing.
 */
final class Predecessor {
    private static final long READ_NANOS = 1_000_000_000L;

    private final @Nullable Duration longestLease;
    private @Nullable ClusterRecord known;
    private SortedSet<NodeId> ended = Collections.emptySortedSet();
    private SortedSet<NodeId> missing = Collections.emptySortedSet();
    private boolean isOver;
    private int voters;
    private final Set<Long> successors = new HashSet<>();
    private boolean isAsked;
    private long askedNanos;
    private boolean isHalfGone;
    private long halfGoneNanos;
    private long seenRevision;
    private String failure = "";

    /** {@code longestLease} is how long a member may act after it has lost touch with the others; null if no store keeps a record. */
    Predecessor(@Nullable Duration longestLease, long nowNanos) {
        this.longestLease = longestLease;
        this.askedNanos = nowNanos - READ_NANOS;
    }

    /** Whether a store keeps a record, as far as this node knows. */
    boolean isKept() {
        return longestLease != null && !ClusterRecord.UNKEPT.equals(known);
    }

    /** Whether a record was read, so that the store names one cluster only. */
    boolean isRead() {
        return known != null && isKept();
    }

    /** The store has answered; {@code closed} are those in the record whose ports on this machine are closed. */
    void answered(ClusterRecord present, SortedSet<NodeId> closed) {
        known = present;
        voters =
                isOwn(present) || isAttempt(present) ? voters : present.voters().size();
        ended = new TreeSet<>(closed);
        isAsked = false;
        failure = "";
    }

    /** The store has not answered; what was to be written may have been, or may still be. */
    void failed(String why) {
        known = null;
        isAsked = false;
        failure = why;
    }

    /** Reads the record unless that was done a moment ago. */
    void read(long nowNanos, List<Output> outputs) {
        if (isKept() && !isAsked && nowNanos - askedNanos >= READ_NANOS) {
            ask(nowNanos);
            outputs.add(new Output.ReadRecord());
        }
    }

    /** Has the store name the cluster {@code clusterId} of {@code founder}, unless an answer is still missing. */
    void replace(long nowNanos, long clusterId, NodeId founder, List<Output> outputs) {
        if (known != null && !isAsked) {
            ask(nowNanos);
            successors.add(clusterId);
            List<NodeId> replaced = isAttempt(known) ? List.of() : List.copyOf(known.voters());
            outputs.add(new Output.WriteRecord(known.next(clusterId, new TreeSet<>(List.of(founder)), replaced)));
        }
    }

    /**
     * Whether this names a first cluster that never had a member beside its founder: then it does not tell how many
     * votes are enough.
     */
    private static boolean isAttempt(ClusterRecord present) {
        return present.voters().size() <= 1 && present.out().isEmpty();
    }

    private void ask(long nowNanos) {
        isAsked = true;
        askedNanos = nowNanos;
    }

    /** This is what is seen now. */
    void look(long nowNanos, View view, ContactSource source) {
        ClusterRecord present = known;
        if (present == null) {
            return;
        }
        if (isOwn(present)) {
            missing = Collections.emptySortedSet();
            isOver = true;
            return;
        }
        Predicate<NodeId> isGone = node -> ended.contains(node) || view.isAnotherAt(node);
        missing = new TreeSet<>(present.voters());
        missing.removeIf(isGone);
        isOver = present.voters().isEmpty() && present.out().stream().allMatch(isGone);
        if (source instanceof ContactSource.Dns && view.hasAnswer()) {
            missing.removeIf(node -> !view.contacts().contains(node.contactPoint()));
        }
        boolean isHalf = 2 * missing.size() <= present.voters().size();
        // An earlier run may still be seen at the address of a voter that is new.
        if (isHalf && (!isHalfGone || present.revision() != seenRevision)) {
            halfGoneNanos = nowNanos;
        }
        seenRevision = present.revision();
        isHalfGone = isHalf;
    }

    /** Whether another cluster may take its place now; always so without a store. */
    boolean isFree(long nowNanos) {
        if (!isKept()) {
            return true;
        }
        boolean haveLeasesEnded =
                isHalfGone && longestLease != null && nowNanos - halfGoneNanos >= longestLease.toNanos();
        return known != null && (isOver || haveLeasesEnded);
    }

    /** Whether the store names a cluster that this node wanted to form: then nobody else can. */
    boolean isOwn() {
        return known != null && isOwn(known);
    }

    private boolean isOwn(ClusterRecord present) {
        return successors.contains(present.clusterId());
    }

    /** Whether the store names this cluster. */
    boolean isSucceededBy(long clusterId) {
        return known != null && known.clusterId() == clusterId;
    }

    /** Whether it is known that the store names another cluster, which is not free. */
    boolean isTaken(long nowNanos) {
        return known != null && !isFree(nowNanos);
    }

    /** How many must vote: {@code initialNodes}, or half of the voters if these are fewer, as the store lets only one cluster be formed. */
    int least(int initialNodes) {
        return voters == 0 ? initialNodes : Math.min(initialNodes, (voters + 1) / 2);
    }

    /** What this node waits for, as a sentence for people; null if nothing. */
    @Nullable
    String obstacle(long nowNanos) {
        if (isFree(nowNanos)) {
            return null;
        }
        ClusterRecord present = known;
        if (present == null) {
            return "waits for the store, which says whether its cluster lives on"
                    + (failure.isEmpty() ? "" : ": " + failure);
        }
        return "waits for the cluster " + Long.toHexString(present.clusterId()) + ", which the store names: of its "
                + present.voters().size() + " members [" + Attempt.addresses(List.copyOf(missing))
                + "] may be alive; start them, or say that they are gone for good: ./muster ctl cluster without";
    }
}
