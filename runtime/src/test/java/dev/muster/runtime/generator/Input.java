package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Action.Outcome;
import dev.muster.sharding.RequestContext;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One request, message, response, reminder, timer or pipe result, and what has become of it. */
final class Input {
    /** How an input reaches its entity. */
    enum Channel {
        ASK,
        TELL,
        ONCE,
        MESSAGE,
        RESPONSE,
        REMINDER,
        TIMER,
        PIPE,
        STEP,
        CONSUMER;

        /** Returns whether the reply is stored with the write, and the request is resent until that reply arrives. */
        boolean storesReply() {
            return this == ONCE || this == MESSAGE || this == STEP || this == CONSUMER;
        }
    }

    final int number;
    final Channel channel;
    final Address target;
    final Action action;

    /** The attempt that created this input; null if the workload, a workflow or a consumer did. */
    final @Nullable Attempt cause;

    final List<Attempt> attempts = new ArrayList<>();

    /** The attempt that took effect or whose reply was seen. */
    @Nullable
    Attempt finalAttempt;

    int commits;
    int troubleStrikes;

    /** How often the workload has called {@code once}, and how many repeated attempts those calls have caused. */
    int calls;

    int repeatsByCaller;

    /** Whether an operator's command to discard the input may have taken effect, and whether it was confirmed. */
    boolean mayBeDiscarded;

    boolean isDiscarded;

    /** The entity instance that started this timer or pipe. */
    @Nullable
    Object startedBy;

    /** Gives a deferred reply, if this input completes one. */
    @Nullable
    Runnable deferredReply;

    boolean repliesAfterCommit;

    /** Whether the caller received a failure which promises that the request has no effect. */
    boolean isRefused;
    /** Whether the caller was refused because a tiny memory budget had no room, or slow handlers made it late. */
    boolean isShed;

    boolean hasTimedOutBehindSlowHandler;

    Instant due = Instant.MIN;
    String reminderName = "";
    boolean isRepeating;

    /** Whether this compensates a workflow step, and is therefore sent again after a rejection. */
    boolean isCompensation;

    /** The input for the sender's reply or rejection handler, if this is a message that has one. */
    @Nullable
    Input response;

    /** Identifies the inputs that must take effect in the order of their numbers; null if there is no such order. */
    @Nullable
    Object orderedWith;

    Runnable onFirstCommit = () -> {};

    Input(int number, Channel channel, Address target, Action action, @Nullable Attempt cause) {
        this.number = number;
        this.channel = channel;
        this.target = target;
        this.action = action;
        this.cause = cause;
    }

    /** Returns the context of the request that has led to this input, or null if that is a workflow's step. */
    @Nullable
    RequestContext context() {
        if (channel == Channel.STEP) {
            return null;
        } else if (cause != null && !isRepeating) {
            return cause.input.context();
        }
        boolean isFromCaller = channel == Channel.ASK || channel == Channel.TELL || channel == Channel.ONCE;
        return isFromCaller && number % 3 != 0
                ? RequestContext.of("input", Integer.toString(number))
                : RequestContext.empty();
    }

    boolean erases() {
        return action.outcome() == Outcome.ERASE;
    }

    /**
     * Returns whether the input has committed, or has had an attempt that may have ended it without a visible write.
     */
    boolean mayBeFinished() {
        return commits > 0
                || mayBeDiscarded
                || attempts.stream()
                        .anyMatch(attempt -> !attempt.isDoomed()
                                && !attempt.changesState()
                                && (!attempt.isDeferred || attempt.isAnswered));
    }

    Instant lastAttemptOr(Instant earliest) {
        Instant last = attempts.isEmpty() ? earliest : attempts.get(attempts.size() - 1).time;
        return last.isAfter(earliest) ? last : earliest;
    }

    @Override
    public String toString() {
        return "input " + number + " (" + channel + " to " + target + ": " + action.outcome() + ")";
    }
}
