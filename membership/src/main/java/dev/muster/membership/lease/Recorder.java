package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Strategy;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Keeps the record in the store in step with the members, and has some of them struck out where half of the voters have to go on without
 * the others. Asks one thing at a time, and nothing before it has first been told what a store keeps. Not thread safe.
 */
final class Recorder {
    /** A node without a lease may be out, so it reads the record this often, in intervals. */
    private static final int CONSULT_INTERVALS = 2;

    private final NodeId self;
    private final Electorate electorate;
    private final Strategy strategy;
    private final boolean isWanted;
    /** How long one member lets another try first. */
    private final long intervalNanos;

    private final SortedSet<NodeId> aware = new TreeSet<>();
    private final SortedSet<NodeId> struck = new TreeSet<>();
    private boolean isAsked = true;
    private long askedNanos;
    private boolean isBehind;
    private long behindNanos;

    Recorder(NodeId self, Electorate electorate, DowningSettings settings, long nowNanos) {
        this.self = self;
        this.electorate = electorate;
        this.strategy = settings.strategy();
        this.isWanted = settings.countsByRecord();
        this.intervalNanos = settings.renewInterval().toNanos();
        this.askedNanos = nowNanos;
    }

    /** {@code node} has said which record it knows, so it counts by the record, too. */
    void heard(NodeId node, long revision) {
        if (revision != Message.NO_RECORDS) {
            aware.add(node);
        }
    }

    /** The same by a renewal; whoever knows an older record is told the newest. */
    void renewed(NodeId node, long revision, List<Output> outputs) {
        heard(node, revision);
        if (revision != Message.NO_RECORDS && revision < electorate.record().revision()) {
            outputs.add(new Output.Send(node, new Message.Recorded(electorate.record())));
        }
    }

    /** Tells those of {@code members} that can be told of a record. */
    void tellOf(ClusterRecord record, SortedSet<NodeId> members, List<Output> outputs) {
        Split.among(members, aware).forEach(node -> outputs.add(new Output.Send(node, new Message.Recorded(record))));
    }

    /** Whoever shares a member with this cluster is this cluster, as no run is a member twice. */
    boolean isOfThis(ClusterRecord present, Census census) {
        return present.voters().isEmpty()
                || present.voters().contains(self)
                || present.voters().stream()
                        .anyMatch(voter -> census.find(voter).isPresent());
    }

    /** Where all members count by the record, the store decides which of two halves goes on. */
    Strategy strategy(Census census) {
        return strategy instanceof KeepMajority majority && areAware(census.present())
                ? new KeepMajority(majority.role(), KeepMajority.Ties.STORE)
                : strategy;
    }

    /** Whether it is known of all these that they count by the record. */
    private boolean areAware(Collection<NodeId> members) {
        Set<NodeId> others = new TreeSet<>(members);
        others.remove(self);
        return electorate.isKept() && aware.containsAll(others);
    }

    /**
     * Members that this node has had struck out, or may have: it claims them until it knows that they are not struck
     * out.
     */
    SortedSet<NodeId> struck() {
        return struck;
    }

    /** The store has answered, or will not: another question may be asked. */
    void answered() {
        isAsked = false;
    }

    /** Half of the voters are no quorum without those that this node claims, unless the store strikes these out. */
    void strike(long nowNanos, Census census, Fence fence, Decisions decisions, List<Output> outputs) {
        SortedSet<NodeId> others = new TreeSet<>(fence.claims().keySet());
        if (others.isEmpty()
                || !isWanted
                || isAsked
                || !electorate.isKept()
                || electorate.proposed().isPresent()) {
            return;
        }
        SortedSet<NodeId> rest = Split.without(census.present(), others);
        SortedSet<NodeId> agreed = fence.agreedOnAll(rest);
        agreed.add(self);
        boolean mayBreakTies = areAware(census.present()) || strategy.holds(census, rest);
        if (mayBreakTies && decisions.needStore(rest)) {
            electorate.without(others, agreed, census).ifPresent(next -> {
                struck.addAll(others);
                write(nowNanos, next, outputs);
            });
        }
    }

    /** Writes what has changed when it is this node's turn, and asks when it has to know. */
    void follow(long nowNanos, Census census, boolean isEntitled, List<Output> outputs) {
        if (!isWanted || isAsked) {
            return;
        }
        Optional<ClusterRecord> proposed = electorate.proposed();
        if (proposed.isPresent()) {
            if (nowNanos - askedNanos >= intervalNanos) {
                write(nowNanos, proposed.get(), outputs);
            }
            return;
        }
        struck.retainAll(electorate.out());
        Optional<ClusterRecord> next = electorate.update(census, isEntitled);
        if (next.isEmpty()) {
            isBehind = false;
        } else if (!isBehind) {
            isBehind = true;
            behindNanos = nowNanos;
        }
        int turn = census.settled().headSet(self).size();
        if (next.isPresent() && nowNanos - behindNanos >= turn * intervalNanos) {
            write(nowNanos, next.get(), outputs);
        } else if ((!isEntitled || !electorate.isKept())
                && nowNanos - askedNanos >= CONSULT_INTERVALS * intervalNanos) {
            ask(nowNanos);
            outputs.add(new Output.Consult());
        }
    }

    private void write(long nowNanos, ClusterRecord next, List<Output> outputs) {
        ask(nowNanos);
        electorate.propose(next);
        outputs.add(new Output.Write(next));
    }

    private void ask(long nowNanos) {
        isAsked = true;
        askedNanos = nowNanos;
    }

    /** Forgets whoever is a member no more. */
    void retain(Collection<NodeId> members) {
        aware.retainAll(members);
        struck.retainAll(members);
    }
}
