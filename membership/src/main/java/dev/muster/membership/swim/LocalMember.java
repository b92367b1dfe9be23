package dev.muster.membership.swim;

import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.SwimMessage.RecipientStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Maintains this node's own member state: it publishes metadata, announces leaving, and refutes suspicions and other
 * incorrect updates about this node. Not thread safe.
 */
final class LocalMember {
    private static final int MIN_LEAVE_RECIPIENTS = 4;

    private final SwimState state;

    /** Whether this node has been expelled, or has announced that it has left. */
    private boolean isGone;

    private @Nullable Long lastRefutationNanos;

    LocalMember(SwimState state) {
        this.state = state;
    }

    boolean hasRefutedSince(long sinceNanos) {
        return lastRefutationNanos != null && lastRefutationNanos - sinceNanos >= 0;
    }

    void setMetadata(long nowNanos, byte[] metadata) {
        state.self = state.self.withMetadata(new Metadata(state.self.metadata().version() + 1, metadata));
        gossipOwnState(nowNanos);
    }

    void announceLeaving(long nowNanos) {
        if (!state.self.isLeaving()) {
            state.self = state.self.asLeaving();
            gossipOwnState(nowNanos);
            sendToRandomMembers(state.self);
        }
    }

    void announceLeft() {
        isGone = true;
        sendToRandomMembers(state.self.withFinalStatus(Status.LEFT));
    }

    private void sendToRandomMembers(MemberState update) {
        int recipientCount =
                MIN_LEAVE_RECIPIENTS + (int) Math.ceil(StrictMath.log(state.clusterSize() + 1.0) / StrictMath.log(2));
        for (MemberState recipient : state.pickRandomMembers(recipientCount, SwimState::isAlive)) {
            state.sendWithoutQueuedGossip(recipient.node(), new SwimMessage.Gossip(), List.of(update));
        }
    }

    private void gossipOwnState(long nowNanos) {
        state.lastChangeNanos = nowNanos;
        state.queueForGossip(state.self);
    }

    /**
     * Handles an update about this node. A final status expels the node. A suspicion, or an incarnation, leaving flag
     * or metadata that this node did not publish, is overridden with a higher incarnation or version.
     */
    void onUpdateAboutSelf(long nowNanos, MemberState update) {
        if (update.status().isFinal()) {
            expel(update);
            return;
        }
        if (update.metadata().compareTo(state.self.metadata()) > 0) {
            state.self = state.self.withMetadata(state.self.metadata().withVersionAfter(update.metadata()));
            gossipOwnState(nowNanos);
        }
        boolean isFalselyLeaving =
                update.isLeaving() && !state.self.isLeaving() && update.incarnation() == state.self.incarnation();
        if (update.isSuspectOrUnreachable()) {
            refute(nowNanos, update);
        } else if (update.incarnation() > state.self.incarnation() || isFalselyLeaving) {
            tryRaiseIncarnation(nowNanos, update);
        }
    }

    /** Refutes a suspicion of this node that the sender of an ack reported. */
    void onRecipientStatus(long nowNanos, RecipientStatus recipientStatus) {
        boolean isSuspected =
                recipientStatus.status() == Status.SUSPECT || recipientStatus.status() == Status.UNREACHABLE;
        boolean isPlausible = recipientStatus.incarnation() - state.self.incarnation() <= Swim.MAX_INCARNATION_JUMP;
        if (isSuspected && isPlausible) {
            refute(nowNanos, state.self.aliveAt(recipientStatus.incarnation()));
        }
    }

    /**
     * Emits {@link SwimOutput.Expelled} at most once, and not after this node has announced that it has left, which its
     * peers echo. LEFT is also ignored while this node is leaving, because it is expected then.
     */
    private void expel(MemberState update) {
        if (!isGone && !(update.status() == Status.LEFT && state.self.isLeaving())) {
            isGone = true;
            state.emit(new SwimOutput.Expelled(update));
        }
    }

    /**
     * Raises the incarnation above that of the suspicion (SWIM section 4.2). Each refuted incarnation worsens local
     * health by one.
     */
    private void refute(long nowNanos, MemberState suspicion) {
        if (suspicion.incarnation() < state.self.incarnation() || !state.isEnabled(SwimRule.REFUTATION)) {
            return;
        }
        if (tryRaiseIncarnation(nowNanos, suspicion)) {
            state.increment(SwimCounter.REFUTATIONS);
            state.lastStatusChangeNanos = nowNanos;
            lastRefutationNanos = nowNanos;
            state.worsenHealth(1);
        }
    }

    /**
     * Raises this node's incarnation above that of the update. If the maximum incarnation has been reached, expels this
     * node instead and returns false; the process must then restart with a new uid.
     */
    private boolean tryRaiseIncarnation(long nowNanos, MemberState update) {
        if (update.incarnation() >= Swim.MAX_INCARNATION) {
            expel(update);
            return false;
        }
        state.self = state.self.aliveAt(Math.max(state.self.incarnation(), update.incarnation()) + 1);
        gossipOwnState(nowNanos);
        return true;
    }
}
