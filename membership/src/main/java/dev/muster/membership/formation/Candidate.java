package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A node that asks for votes: it makes one attempt after the other until one succeeds, and then follows it up. */
final class Candidate {
    private static final int MOST_RANK = 8;

    /** How an attempt stands. */
    enum Progress {
        ASKING,
        HAS_QUORUM,
        FAILED
    }

    private final Origin origin;
    private final FormationSettings settings;
    private final RandomGenerator random;
    private final Predecessor predecessor;
    private final Set<Rule> off;
    private final long attemptNanos;
    private final long resendNanos;

    private @Nullable Attempt attempt;
    private boolean hasVoted;
    private int attempts;
    private String lastFailure = "";
    private long notBeforeNanos;
    private long nextSendNanos;

    Candidate(
            Origin origin, FormationSettings settings, RandomGenerator random, Predecessor predecessor, Set<Rule> off) {
        this.predecessor = predecessor;
        this.origin = origin;
        this.settings = settings;
        this.random = random;
        this.off = off;
        this.attemptNanos = settings.attemptTimeout().toNanos();
        this.resendNanos = Math.max(1, attemptNanos / 4);
        this.notBeforeNanos = origin.nanos();
        this.nextSendNanos = origin.nanos();
    }

    /** Whether the last failure is long enough ago. */
    boolean mayBegin(long nowNanos) {
        return nowNanos - notBeforeNanos >= 0;
    }

    /** Begins an attempt: asks every live contact point. The attempt starts before the first question is sent. */
    void begin(long nowNanos, View view) {
        SortedSet<NodeId> asked = new TreeSet<>(view.live());
        asked.remove(origin.self());
        attempts++;
        long id = ClusterIds.draw(origin.epochSecondsAt(nowNanos), random);
        attempt = new Attempt(id, attempts, nowNanos, asked);
        nextSendNanos = nowNanos;
    }

    /** Counts the answers, ends the attempt if it is too late or cannot succeed, and asks silent nodes again. */
    Progress pursue(long nowNanos, View view, Candidacy candidacy, Message.Maturity maturity, List<Output> outputs) {
        Attempt current = current();
        boolean isLate = nowNanos - current.startNanos() - attemptNanos >= 0;
        if (hasVoted || (!isLate && candidacy.hasQuorum(current, view, maturity))) {
            hasVoted = true;
            return succeed(nowNanos, current, view, outputs);
        }
        boolean isHopeless = current.isHopeless(candidacy.least() - 1) && !off.contains(Rule.QUORUM);
        if (isLate || isHopeless) {
            return fail(nowNanos, current.outcome(), view, outputs);
        }
        if (nowNanos - nextSendNanos >= 0) {
            nextSendNanos = nowNanos + resendNanos;
            Message ask = new Message.Ask(current.id(), current.ordinal(), settings.initialNodes());
            current.silent().forEach(node -> outputs.add(new Output.Send(node, ask)));
        }
        return Progress.ASKING;
    }

    /**
     * There are enough votes. Where a store keeps a record, the record has to name the new cluster, too. A write
     * without an answer may still have been made, so what counts is that the record shows the id of this attempt,
     * which no other has, while the initial nodes still have time to join.
     */
    private Progress succeed(long nowNanos, Attempt current, View view, List<Output> outputs) {
        if (predecessor.isKept() && !predecessor.isSucceededBy(current.id())) {
            if (nowNanos - current.startNanos() - 2 * attemptNanos >= 0) {
                return fail(nowNanos, "the store did not say in time that it names this cluster", view, outputs);
            }
            if (predecessor.isTaken(nowNanos)) {
                return fail(nowNanos, "the store names another cluster by now", view, outputs);
            }
            predecessor.replace(nowNanos, current.id(), origin.self(), outputs);
            predecessor.read(nowNanos, outputs);
            return Progress.ASKING;
        }
        hasVoted = false;
        nextSendNanos = nowNanos;
        return Progress.HAS_QUORUM;
    }

    private Progress fail(long nowNanos, String why, View view, List<Output> outputs) {
        lastFailure = why;
        release(outputs);
        int rank = Math.min(
                MOST_RANK, view.contacts().headSet(origin.self().contactPoint()).size());
        notBeforeNanos = nowNanos + attemptNanos / 2 * (1 + rank) + random.nextLong(attemptNanos);
        return Progress.FAILED;
    }

    /** Takes a vote, or hands it back if it is for an attempt that is over. */
    void count(long nowNanos, NodeId from, Message.Vote vote, List<Output> outputs) {
        Attempt current = attempt;
        if (current == null || current.id() != vote.attempt()) {
            outputs.add(new Output.Send(from, new Message.Release(vote.attempt())));
        } else if (nowNanos - current.startNanos() - attemptNanos < 0) {
            current.voted(from, vote.maturity());
        }
    }

    /** Takes a refusal. */
    void note(NodeId from, Message.Refuse refuse) {
        if (attempt != null && attempt.id() == refuse.attempt()) {
            attempt.refused(from, refuse);
        }
    }

    /** Ends an attempt that has formed nothing, and says so to whoever may have voted. */
    void release(List<Output> outputs) {
        Message release = new Message.Release(current().id());
        current().possibleHolders().forEach(node -> outputs.add(new Output.Send(node, release)));
        attempt = null;
        hasVoted = false;
    }

    /** Says {@code message} to everyone who has voted, unless it was said a moment ago. */
    void tellVoters(long nowNanos, Message message, List<Output> outputs) {
        if (nowNanos - nextSendNanos >= 0) {
            nextSendNanos = nowNanos + resendNanos;
            current().voters().forEach(node -> outputs.add(new Output.Send(node, message)));
        }
    }

    /** The founder tells those it invited, for as long as one of them may not know it. */
    void confirm(long nowNanos, long clusterId, long confirmNanos, List<Output> outputs) {
        if (attempt != null && nowNanos - attempt.startNanos() - 2 * confirmNanos < 0) {
            tellVoters(nowNanos, new Message.Confirm(clusterId), outputs);
        } else {
            forget();
        }
    }

    /** Says the next thing at once. */
    void hurry(long nowNanos) {
        nextSendNanos = nowNanos;
    }

    /** Forgets the attempt without a word. */
    void forget() {
        attempt = null;
    }

    /** Whether there is an attempt. */
    boolean hasAttempt() {
        return attempt != null;
    }

    /** The attempt. */
    Attempt current() {
        if (attempt == null) {
            throw new AssertionError("there is no attempt");
        }
        return attempt;
    }

    /** Why the last attempt failed, for people; empty before the first. */
    String lastFailure() {
        return lastFailure;
    }

    /** The time between two questions to one node. */
    long resendNanos() {
        return resendNanos;
    }
}
