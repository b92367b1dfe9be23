package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A node that is asked for votes. It gives one at a time, and is bound by it until the candidate releases it or it
 * expires.
 */
final class Voter {
    private final NodeId self;
    private final FormationSettings settings;
    private final Set<Rule> off;
    private @Nullable Promise promise;

    Voter(NodeId self, FormationSettings settings, Set<Rule> off) {
        this.self = self;
        this.settings = settings;
        this.off = off;
    }

    /** The answer to a candidate; null if the question is too late to be answered. */
    @Nullable
    Message answer(long nowNanos, NodeId from, Message.Ask ask, Stage stage, View view, Message.Maturity maturity) {
        Promise given = promise;
        boolean isRepeated = given != null && given.isFor(from, ask.attempt()) && stage != Stage.OUT;
        if (!isRepeated) {
            Message.Refuse refusal = refusal(from, ask, stage, view);
            if (refusal != null) {
                return refusal;
            }
            if (given != null && given.to().equals(from) && given.ordinal() >= ask.ordinal()) {
                return null; // of an attempt that is over
            }
            promise = new Promise(from, ask.attempt(), ask.ordinal(), nowNanos);
        }
        return new Message.Vote(ask.attempt(), maturity);
    }

    private Message.@Nullable Refuse refusal(NodeId from, Message.Ask ask, Stage stage, View view) {
        Promise given = promise;
        if (stage == Stage.OUT && !off.contains(Rule.ONCE_A_MEMBER)) {
            return new Message.Refuse(ask.attempt(), Message.Reason.OUT, self);
        }
        if (stage == Stage.INVITED && given != null) {
            return new Message.Refuse(ask.attempt(), Message.Reason.VOTED, given.to());
        }
        boolean hasCluster = stage == Stage.FOUNDING || stage == Stage.JOINING || stage == Stage.MEMBER;
        if (hasCluster || view.clusterToJoin() != 0) {
            return new Message.Refuse(ask.attempt(), Message.Reason.CLUSTER, view.anyMember(self));
        }
        if (ask.initialNodes() != settings.initialNodes()) {
            return new Message.Refuse(ask.attempt(), Message.Reason.INITIAL_NODES, self);
        }
        if (off.contains(Rule.ONE_VOTE)) {
            return null;
        }
        if (stage == Stage.ATTEMPTING) {
            return new Message.Refuse(ask.attempt(), Message.Reason.VOTED, self);
        }
        return given == null || given.to().equals(from)
                ? null
                : new Message.Refuse(ask.attempt(), Message.Reason.VOTED, given.to());
    }

    /** The candidate needs the vote no more. Whoever is invited stays bound. */
    void released(NodeId from, long attempt, Stage stage) {
        if (stage != Stage.INVITED && isFor(from, attempt)) {
            promise = null;
        }
    }

    /** Ends a vote that has expired, unless this node is invited. */
    void expire(long nowNanos, Stage stage) {
        if (stage != Stage.INVITED
                && promise != null
                && nowNanos - promise.sinceNanos() - settings.voteFor().toNanos() >= 0) {
            promise = null;
        }
    }

    /** Ends the vote, as this node forms a cluster itself or is out. */
    void forget() {
        promise = null;
    }

    /** Whether the vote is for this attempt and its invitation would still count. */
    boolean mayFollow(long nowNanos, NodeId candidate, long attempt) {
        return isFor(candidate, attempt) && nowNanos - invitationEndNanos() < 0;
    }

    /** Whether the vote is for this attempt. */
    boolean isFor(NodeId candidate, long attempt) {
        return promise != null && promise.isFor(candidate, attempt);
    }

    /** Until when a cluster that this node has voted for must be confirmed. */
    long invitationEndNanos() {
        return held().sinceNanos() + settings.confirmWithin().toNanos();
    }

    /** Whether there is a vote. */
    boolean hasVoted() {
        return promise != null;
    }

    /** The vote. */
    Promise held() {
        if (promise == null) {
            throw new AssertionError("there is no vote");
        }
        return promise;
    }

    /**
     * The vote that this node has given.
     *
     * @param to the candidate
     * @param attempt its attempt
     * @param ordinal which of its attempts that is
     * @param sinceNanos when its question arrived first
     */
    record Promise(NodeId to, long attempt, int ordinal, long sinceNanos) {
        /** Whether this is about the attempt of that candidate. */
        boolean isFor(NodeId candidate, long otherAttempt) {
            return to.equals(candidate) && attempt == otherAttempt;
        }
    }
}
