package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Verdict;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.Message.Claim;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Decides who is out, and whether this node may act. Not thread safe: an actor owns it.
 *
 * <p>Each node holds a <i>lease</i> from a quorum of the members, and does nothing for an entity without one. Who is to be downed is
 * first <i>claimed</i>: whoever goes along with the claim grants that member no more leases, and says how long the
 * last one may still be valid. Once a quorum has no lease of it left, the member can act no more, and is downed. So
 * nothing has to be waited for after its removal.
 *
 * <pre>{@code
 *   accused by those who watch it ---- the same for a while, and this side goes on ----> ACCUSED ---.
 *                                                                                                   | a quorum has
 *   its port refuses connections, or its supervisor says that it ended ----------------> DEAD ------| no lease of it
 *                                                                                                   v
 *                                                                       removed <---- Pekko ---- CLEARED, downed
 * }</pre>
 *
 * <p>Why no two nodes act for one entity is argued in docs/internals/split-brain.md. In short: a lease needs a quorum, a claim needs one, and
 * any two share a member, which does not grant what it has agreed to refuse.
 */
@Pure
public final class Downing {
    private final NodeId self;
    private final DowningSettings settings;
    private final Set<Rule> off;
    private final LeaseHolder holder;
    private final Renewals renewals;
    private final Deaths deaths;
    private final LeaseGrantor grantor;
    private final Victims victims;
    private final Fence fence = new Fence();
    private final ExternalLease external;
    private final Electorate electorate;
    private final Recorder recorder;
    private final Decisions decisions;

    private Picture picture = Picture.EMPTY;
    private Judgement judgement;
    private SortedSet<NodeId> doubted = Collections.emptySortedSet();
    private long number;
    private long toldUntilNanos;
    private boolean wasEntitled;
    private boolean isOver;

    /** The node {@code self}, which has just started and is no member yet. */
    public Downing(NodeId self, DowningSettings settings, long nowNanos) {
        this(self, settings, nowNanos, EnumSet.noneOf(Rule.class));
    }

    /** With some rules switched off, for simulations. */
    public Downing(NodeId self, DowningSettings settings, long nowNanos, Set<Rule> off) {
        this.self = self;
        this.settings = settings;
        this.off = EnumSet.noneOf(Rule.class);
        this.off.addAll(off);
        this.deaths = new Deaths(settings.renewInterval().toNanos());
        this.electorate = new Electorate(self, this.off);
        this.recorder = new Recorder(self, electorate, settings, nowNanos);
        this.holder = new LeaseHolder(self, settings, deaths, electorate, this.off, nowNanos);
        this.renewals = new Renewals(self, settings, holder, this.off, nowNanos);
        this.grantor = new LeaseGrantor(
                self,
                deaths,
                electorate,
                settings.lease().plus(settings.guard()).toNanos(),
                nowNanos);
        this.victims = new Victims(self, settings, deaths, this.off, nowNanos);
        this.external = new ExternalLease(settings.strategy());
        this.decisions = new Decisions(self, deaths, fence, holder, grantor, this.off);
        this.judgement = Judgement.of(picture, settings.strategy());
        this.toldUntilNanos = nowNanos;
    }

    /** Time has passed. To be called several times in each sixth of a lease. */
    public List<Output> tick(long nowNanos) {
        return advance(nowNanos, new ArrayList<>());
    }

    /** This is what is seen now. To be called with each change, in order. */
    public List<Output> look(long nowNanos, Picture next) {
        List<Output> outputs = new ArrayList<>();
        Picture last = picture;
        picture = next;
        electorate.look(next.census());
        judgement = Judgement.of(next, recorder.strategy(picture.census()));
        doubted = next.doubted();
        holder.look(nowNanos, next.census());
        deaths.look(next);
        grantor.look(nowNanos, last, next);
        if (!last.census().present().equals(next.census().present())) {
            renewals.hurry();
        }
        for (Voter voter : last.census().voters()) {
            if (next.census().find(voter.node()).isEmpty()) {
                decisions.removed(nowNanos, voter, outputs);
            }
        }
        forgetRemoved();
        holder.count(nowNanos);
        return advance(nowNanos, outputs);
    }

    /**
     * What the store keeps for the cluster's name, as it answers. If that is another cluster, this one has lost its place; or had none, as it was
     * formed by nodes that know no record, and takes the place of one that is gone.
     */
    public List<Output> recorded(long nowNanos, ClusterRecord present) {
        List<Output> outputs = new ArrayList<>();
        boolean isOfThis = recorder.isOfThis(present, picture.census());
        if (!isOfThis && !electorate.record().voters().isEmpty()) {
            lose(nowNanos, outputs);
        } else if (!isOfThis) {
            long gone =
                    present.voters().stream().filter(picture::isAnotherThere).count();
            boolean isGone = 2 * gone >= present.voters().size();
            learn(nowNanos, isGone ? present.without() : ClusterRecord.NONE, outputs);
        } else if (learn(nowNanos, present, outputs)) {
            recorder.tellOf(present, picture.census().present(), outputs);
        }
        recorder.answered();
        return advance(nowNanos, outputs);
    }

    /** The store has not answered. What was to be written may have been, or may still be. */
    public List<Output> unrecorded(long nowNanos) {
        recorder.answered();
        return advance(nowNanos, new ArrayList<>());
    }

    /** A member says something. */
    public List<Output> receive(long nowNanos, NodeId from, Message message) {
        List<Output> outputs = new ArrayList<>();
        if (picture.census().isIn(from)) {
            if (message instanceof Message.Renew renewal) {
                grantor.renewed(nowNanos, from, renewal, decisions.inherited(), outputs);
                recorder.renewed(from, renewal.record(), outputs);
            } else if (message instanceof Message.Vote vote) {
                recorder.heard(from, vote.record());
                voted(nowNanos, from, vote);
            } else if (message instanceof Message.Recorded recorded) {
                recorder.heard(from, recorded.number());
                learn(nowNanos, recorded.record(), outputs);
            } else {
                throw new AssertionError("unhandled " + message);
            }
        }
        return advance(nowNanos, outputs);
    }

    /** What became of {@link Output.Try}. */
    public List<Output> tried(long nowNanos, NodeId node, Port port) {
        boolean isProof = port == Port.REFUSED || (port == Port.SILENT && off.contains(Rule.SILENCE_IS_NO_PROOF));
        deaths.tried(nowNanos, node, isProof ? Port.REFUSED : port);
        List<Output> outputs = new ArrayList<>();
        if (isProof) {
            grantor.died(nowNanos, node, decisions.inherited(), outputs);
        }
        return advance(nowNanos, outputs);
    }

    /** A connection to where {@code node} listens has ended. That proves nothing, but is the first that is seen of its end. */
    public List<Output> parted(long nowNanos, NodeId node) {
        deaths.parted(nowNanos, node);
        return advance(nowNanos, new ArrayList<>());
    }

    /**
     * To whom this node should hold a connection, so as to see it end: to all members, if it is among the first who would down them;
     * the others need not know so soon. Whoever exits is expected to end.
     */
    public SortedSet<NodeId> companions() {
        if (!victims.isAmongFirst(picture.census())) {
            return Collections.emptySortedSet();
        }
        SortedSet<NodeId> companions = picture.census().possible();
        companions.remove(self);
        return companions;
    }

    /** Whoever started the process of {@code node} says that it has ended. To be called only by one who knows. */
    public List<Output> ended(long nowNanos, NodeId node) {
        deaths.vouch(node);
        return advance(nowNanos, new ArrayList<>());
    }

    /** {@code by} says that it has quarantined this node, as it does with whomever it has removed: it will not hear this node again. */
    public List<Output> quarantined(long nowNanos, NodeId by) {
        holder.estranged(by);
        return advance(nowNanos, new ArrayList<>());
    }

    /** The lease outside of the cluster was acquired. */
    public List<Output> acquired(long nowNanos) {
        external.acquired(nowNanos);
        return advance(nowNanos, new ArrayList<>());
    }

    /** The lease outside of the cluster is held by another, or could not be acquired: this side ends. */
    public List<Output> denied(long nowNanos) {
        external.denied();
        List<Output> outputs = new ArrayList<>();
        if (!judgement.victims().isEmpty()) {
            List<NodeId> here = new ArrayList<>(new Split(picture.census(), judgement.victims()).reachable());
            here.remove(self);
            here.add(self);
            end(nowNanos, Decision.Ground.LOST, here, outputs);
        }
        return advance(nowNanos, outputs);
    }

    /** The machine was suspended, and {@code nowNanos} does not count that time: nobody knows how old this node's lease is. */
    public List<Output> suspended(long nowNanos) {
        holder.end(nowNanos);
        renewals.hurry();
        return advance(nowNanos, new ArrayList<>());
    }

    /**
     * Whether this machine has decided to down somebody who is a member and not missing, so that it is not the one who decides: as in a
     * dry run.
     */
    public boolean isOverruled() {
        boolean hasDecided = isOver || !decisions.victims().isEmpty();
        return hasDecided
                && judgement.verdict() == Verdict.KEEP_ALL
                && deaths.among(picture.census()).isEmpty();
    }

    /** One that has decided nothing yet, to take the place of this one; the members go on hearing it. */
    public Downing anew(long nowNanos) {
        Downing next = new Downing(self, settings, nowNanos, off);
        next.number = number;
        return next;
    }

    private void renew(long nowNanos, List<Output> outputs) {
        number++;
        SortedMap<NodeId, Claim.Kind> kinds = fence.claims();
        List<Claim> claims = new ArrayList<>();
        kinds.forEach((node, kind) -> claims.add(new Claim(node, kind)));
        Message.Renew renewal =
                new Message.Renew(number, claims, electorate.record().revision());
        grantor.claims(renewal, kinds);
        SortedSet<NodeId> living = picture.census().present();
        living.removeIf(node -> !node.equals(self) && deaths.isDead(node));
        renewals.send(nowNanos, renewal, living, outputs);
        holder.asked(nowNanos, number);
    }

    private void voted(long nowNanos, NodeId from, Message.Vote vote) {
        fence.heard(nowNanos, from, vote);
        boolean isBarred = electorate.isKept() && grantor.isBarred(from);
        boolean isKnown = vote.record() <= electorate.record().revision();
        if (vote.grant() == Message.Grant.GRANTED && !isBarred && isKnown) {
            holder.granted(nowNanos, vote.number(), from);
        }
    }

    private boolean learn(long nowNanos, ClusterRecord next, List<Output> outputs) {
        if (!electorate.learn(next)) {
            return false;
        }
        grantor.votersChanged(nowNanos);
        renewals.hurry();
        judgement = Judgement.of(picture, recorder.strategy(picture.census()));
        SortedSet<NodeId> struck = picture.census().staying();
        struck.retainAll(next.out());
        if (struck.remove(self)) {
            lose(nowNanos, outputs);
        }
        decisions.inherit(struck);
        return true;
    }

    private void lose(long nowNanos, List<Output> outputs) {
        if (!isOver) {
            end(nowNanos, Decision.Ground.LOST, List.of(self), outputs);
        }
    }

    private List<Output> advance(long nowNanos, List<Output> outputs) {
        if (isOver || !picture.census().isIn(self)) {
            holder.end(nowNanos);
        } else {
            victims.look(nowNanos, picture);
            decisions.tryPorts(nowNanos, picture.census(), doubted, outputs);
            decisions.noteCleared(picture.census(), outputs);
            SortedSet<NodeId> dead = deaths.among(picture.census());
            if (holder.bury(nowNanos, dead, Split.without(picture.census().present(), dead))) {
                grantor.votersChanged(nowNanos);
            }
            decisions.review(picture.census(), judgement);
            claim(nowNanos);
            if (renewals.isDue(nowNanos)) {
                renew(nowNanos, outputs);
            }
            renewals.askTheRest(nowNanos, outputs);
            recorder.strike(nowNanos, picture.census(), fence, decisions, outputs);
            if (electorate.isLast(picture.census())) {
                holder.end(nowNanos); // others may form the next cluster as soon as nobody is recorded
            }
            recorder.follow(nowNanos, picture.census(), holder.isEntitled(nowNanos), outputs);
            decide(nowNanos, outputs);
            decisions.downWhoIsKnown(nowNanos, outputs);
            tellWhetherEntitled(nowNanos, outputs);
            holder.groundToEnd(nowNanos, judgement).ifPresent(ground -> end(nowNanos, ground, List.of(self), outputs));
            external.tick(nowNanos, !judgement.victims().isEmpty(), outputs);
        }
        if (holder.untilNanos() != toldUntilNanos) {
            toldUntilNanos = holder.untilNanos();
            outputs.add(new Output.Lease(toldUntilNanos));
        }
        return outputs;
    }

    /** Tells once that this node may act, and once that it may not. An exiting node has handed over everything, and needs no lease. */
    private void tellWhetherEntitled(long nowNanos, List<Output> outputs) {
        boolean isEntitled = holder.isEntitled(nowNanos);
        if (isEntitled && !wasEntitled) {
            outputs.add(new Output.Entitled());
        } else if (wasEntitled && !isEntitled && picture.census().possible().contains(self)) {
            outputs.add(new Output.Lapsed(holder.missing(picture.census().present())));
        }
        wasEntitled = isEntitled;
    }

    private void claim(long nowNanos) {
        if (fence.claim(victims.claims(nowNanos, picture, judgement, decisions, recorder.struck()), number + 1)) {
            renewals.hurry();
        }
    }

    private void decide(long nowNanos, List<Output> outputs) {
        List<NodeId> dead = decisions.dueDead(nowNanos);
        List<NodeId> accused = decisions.dueAccused(nowNanos);
        decide(nowNanos, Decision.Ground.CRASH, dead, outputs);
        decide(nowNanos, Decision.Ground.SPLIT, accused, outputs);
    }

    /** The victims can act no more. A quorum has to know that before Pekko does. */
    private void decide(long nowNanos, Decision.Ground ground, List<NodeId> condemned, List<Output> outputs) {
        if (condemned.isEmpty() || !external.admits(nowNanos, picture.census(), judgement.victims(), outputs)) {
            return;
        }
        List<NodeId> ordered = victims.inOrder(nowNanos, condemned);
        decisions.add(new Decision(self, ground, ordered, recorder.strategy(picture.census()), judgement, picture));
        claim(nowNanos);
        renew(nowNanos, outputs);
    }

    /** This node ends, and names the others on its side that end, too. */
    private void end(long nowNanos, Decision.Ground ground, List<NodeId> here, List<Output> outputs) {
        isOver = true;
        holder.end(nowNanos);
        outputs.add(new Output.Down(
                new Decision(self, ground, here, recorder.strategy(picture.census()), judgement, picture)));
    }

    private void forgetRemoved() {
        SortedSet<NodeId> members = new TreeSet<>();
        picture.census().voters().forEach(voter -> members.add(voter.node()));
        decisions.retain(members);
        grantor.retain(members);
        deaths.retain(members);
        fence.retain(members);
        recorder.retain(members);
    }

    /** Whether this node may act. */
    public boolean isEntitled(long nowNanos) {
        return holder.isEntitled(nowNanos);
    }
}
