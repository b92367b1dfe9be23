package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.lease.Message.Claim;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Which members this node downs: those it claims, once a quorum has no lease of theirs left.
 * A decision waits until a quorum knows of it. Otherwise nobody might know once this
 * node is gone, and what it told Pekko could turn up after the others have gone on with the victims. Until then it may
 * be taken back. Not thread safe.
 */
final class Decisions {
    private final NodeId self;
    private final Deaths deaths;
    private final Fence fence;
    private final LeaseHolder holder;
    private final LeaseGrantor grantor;
    private final Set<Rule> off;
    private final List<Decision> waiting = new ArrayList<>();
    private final SortedSet<NodeId> downed = new TreeSet<>();
    private final SortedSet<NodeId> inherited = new TreeSet<>();
    private final SortedSet<NodeId> cleared = new TreeSet<>();

    Decisions(NodeId self, Deaths deaths, Fence fence, LeaseHolder holder, LeaseGrantor grantor, Set<Rule> off) {
        this.self = self;
        this.deaths = deaths;
        this.fence = fence;
        this.holder = holder;
        this.grantor = grantor;
        this.off = off;
    }

    /** The members claimed as dead that may be downed now, each for itself. */
    List<NodeId> dueDead(long nowNanos) {
        List<NodeId> dead = fence.claimed(kind -> kind == Claim.Kind.DEAD || kind == Claim.Kind.VOUCHED);
        dead.removeIf(node -> !isClear(nowNanos, node) && !off.contains(Rule.QUORUM_FOR_THE_DEAD));
        return dead;
    }

    /** The accused members, if they may be downed now: all or none. */
    List<NodeId> dueAccused(long nowNanos) {
        List<NodeId> accused = fence.claimed(kind -> kind == Claim.Kind.ACCUSED);
        boolean isAllClear = accused.stream().allMatch(node -> isClear(nowNanos, node));
        return isAllClear || off.contains(Rule.LEASE_BEFORE_REMOVAL) ? accused : List.of();
    }

    /**
     * Whether a quorum says that {@code node} can hold no lease of theirs, and has been a quorum for long enough to
     * know.
     */
    private boolean isClear(long nowNanos, NodeId node) {
        return grantor.leftNanos(nowNanos, node) == 0 && holder.isQuorum(votersFor(nowNanos, node));
    }

    /** The voters of which {@code node} can hold no lease. Those that may be out already have no say. */
    private SortedSet<NodeId> votersFor(long nowNanos, NodeId node) {
        SortedSet<NodeId> voters = fence.clearFor(nowNanos, node);
        voters.removeAll(grantor.cleared());
        voters.removeAll(inherited);
        voters.add(self);
        return voters;
    }

    void add(Decision decision) {
        waiting.add(decision);
    }

    /** Takes back what has lost its ground: victims may have turned up again, and whoever is out already needs no decision. */
    void review(Census census, Judgement judgement) {
        waiting.removeIf(decision -> !decision.victims().stream()
                .allMatch(node -> census.isIn(node)
                        && (deaths.isDead(node) || judgement.victims().contains(node) || inherited.contains(node))));
    }

    /** Downs the victims of the decisions that a quorum knows of. */
    void downWhoIsKnown(long nowNanos, List<Output> outputs) {
        List<Decision> known =
                waiting.stream().filter(each -> isKnown(nowNanos, each)).toList();
        waiting.removeAll(known);
        for (Decision decision : known) {
            downed.addAll(decision.victims());
            decision.victims().forEach(node -> clear(node, outputs));
            outputs.add(new Output.Down(decision));
        }
    }

    private boolean isKnown(long nowNanos, Decision decision) {
        return decision.victims().stream().allMatch(node -> holder.isQuorum(votersFor(nowNanos, node)))
                || (decision.ground() == Decision.Ground.CRASH && off.contains(Rule.QUORUM_FOR_THE_DEAD));
    }

    /**
     * The port of a member soon shows whether it is dead, if SWIM or Pekko doubts it or somebody else has downed it.
     * It also shows that a member is alive after all: nobody speaks to the dead, so two nodes that take each other for
     * dead would never find out.
     */
    void tryPorts(long nowNanos, Census census, SortedSet<NodeId> doubted, List<Output> outputs) {
        SortedSet<NodeId> questionable = deaths.among(census);
        questionable.addAll(doubted);
        questionable.addAll(deaths.latelyParted(nowNanos));
        for (NodeId node : questionable) {
            boolean isDown = !census.isIn(node);
            if (isDown && deaths.isDead(node)) {
                clear(node, outputs);
            } else if (!(isDown && cleared.contains(node)) && !node.equals(self) && deaths.isDue(nowNanos, node)) {
                outputs.add(new Output.Try(node));
            }
        }
    }

    /** Nobody needs to wait for a member that is down and was cleared by somebody. */
    void noteCleared(Census census, List<Output> outputs) {
        for (NodeId node : grantor.cleared()) {
            if (!census.isIn(node)) {
                clear(node, outputs);
            }
        }
    }

    /** Tells once that {@code node} can act no more. */
    private void clear(NodeId node, List<Output> outputs) {
        if (cleared.add(node)) {
            outputs.add(new Output.Cleared(node));
        }
    }

    /** Whether somebody who is removed has ended or can act no more; else nobody may take its place yet. */
    void removed(long nowNanos, Voter voter, List<Output> outputs) {
        NodeId node = voter.node();
        boolean hasLeft = voter.phase() == Phase.EXITING && !grantor.isAbandoned(node);
        boolean isCleared = cleared.contains(node) || grantor.cleared().contains(node) || deaths.isDead(node);
        if (!hasLeft && !isCleared && !node.equals(self)) {
            outputs.add(new Output.Unfenced(node, nowNanos + grantor.lengthNanos()));
        }
        if (hasLeft) {
            holder.excuse(node);
        }
    }

    /**
     * Whether {@code rest} need the store to strike out the others, and may ask for it. One whom a quorum is about to down could get a
     * lease again from the rest, who need not know of that.
     */
    boolean needStore(SortedSet<NodeId> rest) {
        SortedSet<NodeId> out = fence.clearedElsewhere(rest);
        out.addAll(grantor.cleared());
        return Collections.disjoint(rest, out) && !holder.isQuorum(rest);
    }

    /** All of whom this node says that they can act no more. */
    SortedSet<NodeId> victims() {
        SortedSet<NodeId> victims = new TreeSet<>(downed);
        waiting.forEach(decision -> victims.addAll(decision.victims()));
        return victims;
    }

    /** Somebody who is gone may have downed these: they are out, whatever becomes of them. */
    void inherit(Collection<NodeId> nodes) {
        inherited.addAll(nodes);
    }

    SortedSet<NodeId> inherited() {
        return inherited;
    }

    /** Forgets whoever is a member no more. */
    void retain(Collection<NodeId> members) {
        inherit(grantor.clearedByOthersThan(members));
        cleared.retainAll(members);
        downed.retainAll(members);
        inherited.retainAll(members);
    }
}
