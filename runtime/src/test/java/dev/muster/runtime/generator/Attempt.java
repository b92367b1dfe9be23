package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Action.Outcome;
import dev.muster.runtime.generator.Action.Site;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One run of a handler. */
final class Attempt {
    final int number;
    final Input input;
    final Outcome outcome;
    final Instant time;

    /** How often the entity had been erased before. */
    final int generation;

    /** The code that throws in this attempt, if any. */
    final @Nullable Site failingSite;

    /** The changes to the model that take effect if the attempt commits. */
    final List<Runnable> onCommit = new ArrayList<>();

    /** The uncommitted writes in the state that the handler saw, which is empty without group commit. */
    List<Attempt> predecessors = List.of();

    /** The number of marks in the state that the handler saw. */
    int marksSeen;

    boolean isCommitted;
    boolean hasThenRun;
    boolean hasRunAfterCommit;

    /** The entity instance that ran the handler. */
    @Nullable
    Object instance;

    /** Whether the handler has deferred its reply. */
    boolean isDeferred;

    /** Whether a pipe, and not a timer, leads to the deferred reply. */
    boolean isAwaitingPipe;

    /** Whether a later handler has given the deferred reply. */
    boolean isAnswered;

    Attempt(int number, Input input, Outcome outcome, Instant time, int generation, @Nullable Site failingSite) {
        this.number = number;
        this.input = input;
        this.outcome = outcome;
        this.time = time;
        this.generation = generation;
        this.failingSite = failingSite;
    }

    /** Returns whether the handler saw uncommitted state, as a later member of a group does. */
    boolean isGrouped() {
        return !predecessors.isEmpty();
    }

    /** Returns whether its reply and side effects may be released: all that it saw and wrote has committed. */
    boolean mayBeVisible() {
        return (changesState() ? isCommitted : !isDoomed()) && hasCommittedPredecessors();
    }

    boolean hasCommittedPredecessors() {
        return predecessors.stream().allMatch(predecessor -> predecessor.isCommitted);
    }

    boolean changesState() {
        return outcome == Outcome.WRITE || outcome == Outcome.ERASE;
    }

    /** Returns whether the attempt throws before its write, so that it must have no effect. */
    boolean isDoomed() {
        return failingSite == Site.HANDLER
                || failingSite == Site.APPLY
                || (failingSite == Site.REPLY_FUNCTION && changesState() && input.channel.storesReply());
    }

    @Override
    public String toString() {
        return "attempt " + number + " of " + input + (outcome == input.action.outcome() ? "" : " as " + outcome)
                + (failingSite == null ? "" : ", failing in " + failingSite);
    }
}
