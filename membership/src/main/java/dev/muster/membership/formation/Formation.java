package dev.muster.membership.formation;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which cluster a node joins, and whether it forms one. Not thread safe: an actor owns it.
 *
 * <pre>{@code
 *            enough contact points, lowest           quorum of votes             initial nodes in time
 *   SEEKING -------------------------------> ATTEMPTING -----------------> FOUNDING -----------------> MEMBER
 *    |  ^ <---- no quorum: release, back off -----'                            '---- not in time ----> OUT
 *    |  |
 *    |  '---- invitation ran out, not joined ---- INVITED --- confirmed, joined ---------------------> MEMBER
 *    |--- voted, and invited by the founder ----^  '------- joined, but not confirmed in time -----> OUT
 *    '--- a member of a confirmed cluster is seen --> JOINING --- joined ----------------------------> MEMBER
 * }</pre>
 *
 * <p>Why two clusters cannot arise is argued in docs/internals/formation.md. In short: a founder needs the votes of a majority, a node
 * votes for one candidate at a time, and a cluster that is not confirmed is dissolved before any of its votes ends.
 */
@Pure
public final class Formation {
    private static final long IDLE_NANOS = 3_600_000_000_000L;

    private final FormationSettings settings;
    private final NodeId self;
    private final Set<Rule> off;
    private final Candidacy candidacy;
    private final View view;
    private final Candidate candidate;
    private final Voter voter;
    private final Announcer announcer;
    private final Elder elder = new Elder();
    private final Predecessor predecessor;
    private final long confirmNanos;
    private final long matureAtNanos;

    private Stage stage = Stage.SEEKING;
    private SortedSet<NodeId> members = Collections.emptySortedSet();
    private Target target = Target.NONE;
    private long nextTickNanos;
    private boolean isLeaving;

    /**
     * A node that has just started.
     *
     * @param longestLease how long a member may act after it has lost touch with the others; null if no store keeps a record of the cluster
     * @param random chance for attempt numbers and back-off
     */
    public Formation(
            Origin origin, FormationSettings settings, @Nullable Duration longestLease, RandomGenerator random) {
        this(origin, settings, longestLease, random, EnumSet.noneOf(Rule.class));
    }

    /** With some rules switched off, for simulations. */
    public Formation(
            Origin origin,
            FormationSettings settings,
            @Nullable Duration longestLease,
            RandomGenerator random,
            Set<Rule> off) {
        long nowNanos = origin.nanos();
        this.self = origin.self();
        this.settings = settings;
        this.off = EnumSet.noneOf(Rule.class);
        this.off.addAll(off);
        this.predecessor = new Predecessor(off.contains(Rule.STORE) ? null : longestLease, nowNanos);
        this.candidacy = new Candidacy(self, settings, predecessor, this.off);
        this.view = new View(self, nowNanos);
        this.candidate = new Candidate(origin, settings, random, predecessor, this.off);
        this.voter = new Voter(self, settings, this.off);
        this.announcer = new Announcer(candidacy, view, candidate, voter);
        this.confirmNanos = settings.confirmWithin().toNanos();
        boolean isNeverYoung = settings.initialNodes() == 1 || off.contains(Rule.YOUNG_RUNS);
        this.matureAtNanos =
                isNeverYoung ? nowNanos : nowNanos + settings.youngFor().toNanos();
        this.nextTickNanos = nowNanos;
    }

    /** Time has passed. To be called at {@link #nextTickNanos} or later; earlier is harmless. */
    public List<Output> tick(long nowNanos) {
        return review(nowNanos, new ArrayList<>());
    }

    /** When to tick next; changes with every input. */
    public long nextTickNanos() {
        return nextTickNanos;
    }

    /** The source of contact points has given an answer, right or wrong. */
    public List<Output> discovered(long nowNanos, SortedSet<ContactPoint> answer) {
        view.discovered(nowNanos, answer);
        return review(nowNanos, new ArrayList<>());
    }

    /** The live nodes of the failure detector's group are these, each with its newest standing. */
    public List<Output> peers(long nowNanos, SortedMap<NodeId, Standing> group) {
        view.peers(nowNanos, group);
        return review(nowNanos, new ArrayList<>());
    }

    /** These are the members of the cluster that this node is a member of; nobody before it is one. */
    public List<Output> membersAre(long nowNanos, Collection<NodeId> present) {
        members = new TreeSet<>(present);
        return review(nowNanos, new ArrayList<>());
    }

    /** Whether this node may act for its cluster now; matters once it is a member. */
    public List<Output> mayAct(long nowNanos, boolean hasLease) {
        announcer.mayAct(hasLease);
        return review(nowNanos, new ArrayList<>());
    }

    /**
     * The store has answered a question or a write with the record that is present.
     *
     * @param closed the voters in it whose ports on this machine are closed
     */
    public List<Output> recordIs(long nowNanos, ClusterRecord present, SortedSet<NodeId> closed) {
        predecessor.answered(present, closed);
        return review(nowNanos, new ArrayList<>());
    }

    /** The store has not answered; {@code why} is for people. */
    public List<Output> recordFailed(long nowNanos, String why) {
        predecessor.failed(why);
        return review(nowNanos, new ArrayList<>());
    }

    /** This node has begun to leave its cluster, as it was told to; {@link #lost} follows. */
    public void leaves() {
        isLeaving = true;
    }

    /** This node is no member any more, or can become none: this run is over. */
    public List<Output> lost(long nowNanos) {
        List<Output> outputs = new ArrayList<>();
        if (stage != Stage.OUT) {
            abandonAttempt(outputs);
            out(isLeaving ? "has left its cluster" : "was removed from its cluster and must be started again");
        }
        return review(nowNanos, outputs);
    }

    /** A message has arrived, perhaps late or twice. */
    public List<Output> receive(long nowNanos, NodeId from, Message message) {
        List<Output> outputs = new ArrayList<>();
        if (from.equals(self)) {
            return outputs;
        }
        voter.expire(nowNanos, stage);
        if (message instanceof Message.Ask ask) {
            answer(nowNanos, from, ask, outputs);
        } else if (message instanceof Message.Vote vote) {
            candidate.count(nowNanos, from, vote, outputs);
        } else if (message instanceof Message.Refuse refuse) {
            candidate.note(from, refuse);
        } else if (message instanceof Message.Release release) {
            voter.released(from, release.attempt(), stage);
        } else if (message instanceof Message.Invite invite) {
            accept(nowNanos, from, invite, outputs);
        } else if (message instanceof Message.Confirm confirm) {
            believe(from, confirm);
        } else {
            throw new AssertionError("unhandled " + message);
        }
        return review(nowNanos, outputs);
    }

    /** What this node is. */
    public Standing standing() {
        return announcer.standing();
    }

    /** What this node waits for or warns of, for people; empty when all is well. */
    public String waiting() {
        return announcer.waiting();
    }

    private void answer(long nowNanos, NodeId from, Message.Ask ask, List<Output> outputs) {
        Message answer = voter.answer(nowNanos, from, ask, stage, view, maturity(nowNanos));
        if (answer != null) {
            outputs.add(new Output.Send(from, answer));
        }
    }

    private void accept(long nowNanos, NodeId from, Message.Invite invite, List<Output> outputs) {
        if (stage == Stage.SEEKING && voter.mayFollow(nowNanos, from, invite.attempt())) {
            stage = Stage.INVITED;
            aim(new Target(invite.attempt(), List.of(from), false), outputs);
        }
    }

    private void believe(NodeId from, Message.Confirm confirm) {
        if (stage == Stage.INVITED && voter.isFor(from, confirm.attempt())) {
            settle();
        }
    }

    private void settle() {
        target = target.confirmed();
        stage = !members.isEmpty() ? Stage.MEMBER : Stage.JOINING;
    }

    private List<Output> review(long nowNanos, List<Output> outputs) {
        voter.expire(nowNanos, stage);
        switch (stage) {
            case SEEKING, ATTEMPTING, JOINING -> seek(nowNanos, outputs);
            case FOUNDING -> found(nowNanos, outputs);
            case INVITED -> attend(nowNanos, outputs);
            case MEMBER -> meet(nowNanos, outputs);
            case OUT -> {}
        }
        if (stage == Stage.FOUNDING) {
            candidate.tellVoters(nowNanos, new Message.Invite(target.clusterId()), outputs);
        } else if (stage == Stage.MEMBER) {
            candidate.confirm(nowNanos, target.clusterId(), confirmNanos, outputs);
        }
        announcer.announce(nowNanos, stage, maturity(nowNanos), target, outputs);
        nextTickNanos = nextTick(nowNanos);
        return outputs;
    }

    private void seek(long nowNanos, List<Output> outputs) {
        if (!members.isEmpty()) {
            abandonAttempt(outputs);
            arrive(outputs);
            return;
        }
        long clusterId = view.clusterToJoin();
        if (clusterId != 0) {
            abandonAttempt(outputs);
            stage = Stage.JOINING;
            if (target.clusterId() != clusterId
                    || !target.isConfirmed()
                    || target.nodes().stream().noneMatch(view::isMember)) {
                aim(new Target(clusterId, view.membersOf(clusterId), true), outputs);
            }
            return;
        }
        if (stage == Stage.JOINING) {
            stage = Stage.SEEKING;
        }
        predecessor.read(nowNanos, outputs);
        predecessor.look(nowNanos, view, settings.source());
        boolean isFree = !voter.hasVoted() || off.contains(Rule.ONE_VOTE);
        if (stage == Stage.SEEKING
                && isFree
                && candidate.mayBegin(nowNanos)
                && candidacy.obstacle(nowNanos, view, maturity(nowNanos)) == null) {
            candidate.begin(nowNanos, view);
            stage = Stage.ATTEMPTING;
        }
        if (stage == Stage.ATTEMPTING) {
            pursue(nowNanos, outputs);
        }
    }

    private void pursue(long nowNanos, List<Output> outputs) {
        switch (candidate.pursue(nowNanos, view, candidacy, maturity(nowNanos), outputs)) {
            case ASKING -> {}
            case FAILED -> stage = Stage.SEEKING;
            case HAS_QUORUM -> {
                target = new Target(candidate.current().id(), List.of(), settings.initialNodes() == 1);
                stage = target.isConfirmed() ? Stage.MEMBER : Stage.FOUNDING;
                voter.forget();
                outputs.add(new Output.Form(target.clusterId()));
            }
        }
    }

    private void abandonAttempt(List<Output> outputs) {
        if (stage == Stage.ATTEMPTING) {
            candidate.release(outputs);
            stage = Stage.SEEKING;
        }
    }

    /** The cluster took this node, although it had turned to something else since it tried to join. */
    private void arrive(List<Output> outputs) {
        if (target.isConfirmed()) {
            stage = Stage.MEMBER;
        } else {
            dissolve("became a member after its invitation had run out; it must be started again", outputs);
        }
    }

    private void found(long nowNanos, List<Output> outputs) {
        boolean isLate = nowNanos - candidate.current().startNanos() - confirmNanos >= 0;
        if (isLate && !off.contains(Rule.PROBATION)) {
            dissolve(
                    "formed a cluster, which had " + members.size() + " of " + candidacy.least()
                            + " initial-nodes after " + settings.confirmWithin().toMillis() + " ms and was dissolved",
                    outputs);
        } else if (view.clusterToJoin() != 0) {
            dissolve("dissolved the cluster that it tried to form, as there is one already", outputs);
        } else if (members.size() >= candidacy.least()) {
            target = target.confirmed();
            stage = Stage.MEMBER;
            candidate.hurry(nowNanos);
        }
    }

    private void attend(long nowNanos, List<Output> outputs) {
        if (view.showsMemberOf(target.clusterId())) {
            settle();
        } else if (nowNanos - voter.invitationEndNanos() >= 0 && !off.contains(Rule.PROBATION)) {
            if (!members.isEmpty()) {
                String founder = voter.held().to().address();
                dissolve("left the cluster that " + founder + " formed, as it was not confirmed in time", outputs);
            } else {
                stage = Stage.SEEKING;
            }
        }
    }

    /** A node that forms alone would do so again, so it stays. */
    private void meet(long nowNanos, List<Output> outputs) {
        target = new Target(view.clusterOf(members, target.clusterId()), target.nodes(), true);
        elder.look(nowNanos, target.clusterId(), view, members);
        boolean mayEnd = settings.initialNodes() > 1 && !isLeaving && !off.contains(Rule.YOUNGER_ENDS);
        if (mayEnd && elder.isSeen() && nowNanos - elderEndNanos() >= 0) {
            dissolve(
                    "ends, as its cluster " + Long.toHexString(target.clusterId()) + " has met an older one, "
                            + Long.toHexString(elder.clusterId()) + " of "
                            + Attempt.addresses(view.membersOf(elder.clusterId()))
                            + ", which it joins when it is started again",
                    outputs);
        }
    }

    private long elderEndNanos() {
        return elder.sinceNanos() + settings.stableFor().toNanos();
    }

    private void aim(Target next, List<Output> outputs) {
        target = next;
        outputs.add(new Output.Join(next.clusterId(), next.nodes()));
    }

    private void dissolve(String why, List<Output> outputs) {
        outputs.add(new Output.Dissolve(why));
        out(why);
    }

    private void out(String why) {
        stage = off.contains(Rule.ONCE_A_MEMBER) ? Stage.SEEKING : Stage.OUT;
        announcer.out(why);
        members = Collections.emptySortedSet();
        candidate.forget();
        if (stage == Stage.OUT) {
            voter.forget();
        }
    }

    private Message.Maturity maturity(long nowNanos) {
        return nowNanos - matureAtNanos >= 0 || predecessor.isRead() ? Message.Maturity.MATURE : Message.Maturity.YOUNG;
    }

    private long nextTick(long nowNanos) {
        boolean isIdle = stage == Stage.OUT || (stage == Stage.MEMBER && !candidate.hasAttempt());
        long next = nowNanos + (isIdle ? IDLE_NANOS : candidate.resendNanos());
        if (stage == Stage.MEMBER && elder.isSeen()) {
            return soonest(nowNanos, next, elderEndNanos());
        }
        if (stage == Stage.FOUNDING) {
            return soonest(nowNanos, next, candidate.current().startNanos() + confirmNanos);
        }
        return stage == Stage.INVITED ? soonest(nowNanos, next, voter.invitationEndNanos()) : next;
    }

    private static long soonest(long nowNanos, long next, long deadlineNanos) {
        return deadlineNanos - nowNanos > 0 && deadlineNanos - next < 0 ? deadlineNanos : next;
    }
}
