package dev.muster.entities.foundation.request;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.sharding.Overloaded;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the retries of one sender's keyed asks to one entity from changing their order.
 *
 * <p>A call that the entity has refused <em>waits</em> here, and so do all new calls behind it. Once no attempt is in
 * flight, the oldest is sent again after its backoff. When the entity accepts a call, the others follow in order. If
 * a later call was already on its way and has been accepted, a refused one is <em>overtaken</em>, and fails.
 *
 * <p>A call whose place the entity <em>reserves</em> does not wait. The reservation is lost if the shard stops, so the
 * retry of a later call takes it along, in order. A call whose attempt has timed out is repeated without this class.
 *
 * <p>Two objects are equal if they are for the same sender and entity. Thread safe.
 */
final class CallOrder {
    /** Positions may wrap around. */
    private static final Comparator<Member> POSITIONS = (left, right) -> left.position - right.position;

    private final String entityType;
    private final String entityId;
    private final long sender;

    @GuardedBy("this")
    private int lastPosition;

    @GuardedBy("this")
    private int lastAccepted;

    @GuardedBy("this")
    private int lastTimedOut;

    /** The number of calls that have not completed, or -1 once the last has. */
    @GuardedBy("this")
    private int members;

    @GuardedBy("this")
    private int inFlight;

    /** Whether a refused call is being sent again, and has not been accepted yet. */
    @GuardedBy("this")
    private boolean isProbing;

    /** Null until a call has had to wait. */
    @GuardedBy("this")
    private @Nullable Waiting waiting;

    /** The reserved calls that are between two attempts. Null until there has been one. */
    @GuardedBy("this")
    private @Nullable NavigableSet<Member> reserved;

    /** The part of a call that its {@link CallOrder} maintains, under its own lock. */
    static class Member {
        private @Nullable CallOrder order;
        private int position;
        private boolean isInFlight;
        private boolean isAwaited;
        private boolean wasOverloaded;

        /** Declares, before the first attempt, that the caller blocks, so that all later calls are those of other threads. */
        public final void markAwaited() {
            isAwaited = true;
        }

        final @Nullable CallOrder order() {
            return order;
        }
    }

    private static final class Waiting {
        private final NavigableSet<Member> calls = new TreeSet<>(POSITIONS);
        private Throwable lastRefusal;

        /** Whether a thread is sending the waiting calls, so that no other may send one. */
        private boolean isReleasing;

        private boolean wasRefusedInRelease;

        Waiting(Throwable refusal) {
            lastRefusal = refusal;
        }
    }

    /** What a waiting call does next. */
    enum Step {
        SEND,
        WAIT,
        FAIL,
        /** Another thread has sent the call. */
        NONE
    }

    CallOrder(String entityType, String entityId, long sender) {
        this.entityType = entityType;
        this.entityId = entityId;
        this.sender = sender;
    }

    /** Gives a new call the next position. Returns false if this object is closed. */
    synchronized boolean tryJoin(Member call) {
        if (members < 0) {
            return false;
        }
        members++;
        call.order = this;
        call.position = ++lastPosition;
        return true;
    }

    /** Returns null if a new call may be sent, and otherwise the refusal behind which it now waits. */
    synchronized @Nullable Throwable beforeFirstAttempt(Member call) {
        if (waiting != null && (waiting.isReleasing || !waiting.calls.isEmpty() || isProbing)) {
            waiting.calls.add(call);
            return waiting.lastRefusal;
        }
        setInFlight(call, true);
        return null;
    }

    /** Makes a call wait. */
    synchronized void onRefused(Member call, Throwable refusal) {
        setInFlight(call, false);
        call.wasOverloaded = refusal instanceof Overloaded;
        waiting = waiting == null ? new Waiting(refusal) : waiting;
        waiting.lastRefusal = refusal;
        waiting.wasRefusedInRelease = true;
        waiting.calls.add(call);
    }

    synchronized void onReserved(Member call) {
        reserved = reserved == null ? new TreeSet<>(POSITIONS) : reserved;
        reserved.add(call);
    }

    /** Removes and returns the oldest reserved call that has to be sent before the retry of another, or null. */
    synchronized @Nullable Member pollReservedBefore(Member call) {
        if (reserved == null) {
            return null;
        }
        reserved.remove(call);
        return reserved.headSet(call, false).pollFirst();
    }

    /** Records that a call may have taken effect, so that no earlier one may be sent for the first time. */
    synchronized void onAccepted(Member call) {
        lastAccepted = call.position - lastAccepted > 0 ? call.position : lastAccepted;
    }

    /** Records a call that may be in the queue for which an earlier one had no room. A stopped entity has refused it too. */
    synchronized void onTimedOut(Member call) {
        lastTimedOut = call.position - lastTimedOut > 0 ? call.position : lastTimedOut;
    }

    /** Ends the attempt of a call that does not wait. Returns true if the caller has to {@link #release} the others. */
    synchronized boolean onAttemptEnded(Member call) {
        setInFlight(call, false);
        if (waiting == null || waiting.isReleasing || waiting.calls.isEmpty() || inFlight > 0) {
            return false;
        }
        waiting.isReleasing = true;
        waiting.wasRefusedInRelease = false;
        return true;
    }

    /** Returns the next call to send, or null once all have been sent or one has been refused again. */
    synchronized @Nullable Member release() {
        Member next = waiting == null || waiting.wasRefusedInRelease ? null : waiting.calls.pollFirst();
        if (next != null) {
            setInFlight(next, true);
        } else if (waiting != null) {
            waiting.isReleasing = false;
        }
        return next;
    }

    /** Requires that a call has waited. */
    synchronized Throwable lastRefusal() {
        return Objects.requireNonNull(waiting).lastRefusal;
    }

    synchronized boolean isOvertaken(Member call) {
        return !call.isAwaited
                && (lastAccepted - call.position > 0 || (call.wasOverloaded && lastTimedOut - call.position > 0));
    }

    /** Decides about a waiting call whose backoff has ended. One that may have run has to be sent even if it is late. */
    synchronized Step onBackoffEnded(Member call, boolean mayHaveRun) {
        if (waiting == null || !waiting.calls.contains(call)) {
            return Step.NONE;
        } else if (isOvertaken(call) && !mayHaveRun) {
            return Step.FAIL;
        } else if (inFlight > 0 || waiting.isReleasing || waiting.calls.first().position != call.position) {
            return Step.WAIT;
        }
        onSentOutOfTurn(call);
        isProbing = true;
        return Step.SEND;
    }

    /** Records that a call is being sent, whether or not it was waiting. */
    synchronized void onSentOutOfTurn(Member call) {
        if (reserved != null) {
            reserved.remove(call);
        }
        if (waiting != null && waiting.calls.remove(call)) {
            setInFlight(call, true);
        }
    }

    /** Removes a call that has completed. Returns true if it was the last one, which closes this object. */
    synchronized boolean leave(Member call) {
        setInFlight(call, false);
        if (waiting != null) {
            waiting.calls.remove(call);
        }
        if (reserved != null) {
            reserved.remove(call);
        }
        members = members == 1 ? -1 : members - 1;
        return members < 0;
    }

    synchronized boolean isClosed() {
        return members < 0;
    }

    @GuardedBy("this")
    private void setInFlight(Member call, boolean isInFlight) {
        inFlight += (isInFlight ? 1 : 0) - (call.isInFlight ? 1 : 0);
        call.isInFlight = isInFlight;
        isProbing &= inFlight > 0;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof CallOrder that
                && sender == that.sender
                && entityId.equals(that.entityId)
                && entityType.equals(that.entityType);
    }

    @Override
    public int hashCode() {
        return (entityType.hashCode() * 31 + entityId.hashCode()) * 31 + Long.hashCode(sender);
    }
}
