package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.delivery.LegacyErasures;
import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.foundation.observation.TurnObserver;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.ApplicationFailures;
import dev.muster.sharding.RequestContext;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Performs the outputs of one instance's turns, and takes those that write through a {@link Commit}. A failure of user
 * code is thrown as {@link EntityFailure}. Its turn has ended by then, so an input cannot fail the entity twice.
 *
 * <p>If the node's lease expires while a handler runs, the handler's outputs are discarded and the entity restarts,
 * because it may already be active on another node. Only a write that the journal has committed is still acknowledged,
 * because the journal fence proves that no other owner wrote before it. A turn that can neither run again nor be refused
 * to a caller keeps its outputs until the lease returns, which proves the same.
 *
 * <p>Not thread safe: the instance owns it.
 */
final class TurnRunner {
    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);

    private final EntityInstance instance;
    private final EntityMailbox mailbox;
    private final @Nullable TurnObserver observer;

    /** Null unless turns are being grouped, or a write or an erasure is in progress. */
    private @Nullable Commit commit;

    /** Null unless the instance has run {@code onActivate} while dormant, and has not been revived. */
    private @Nullable HeldOutputs held;

    /** Null until user code has failed. The instance handles no input after that. */
    private @Nullable EntityFailure failure;

    private boolean hasIgnoredFailure;

    /** Null unless a turn outside a commit is waiting for the node lease. */
    private @Nullable Turn awaitingLease;

    /** The message that continues a turn or a group once the node has its lease again. */
    record LeaseWait(EntityInstance instance, Runnable next) {}

    TurnRunner(EntityInstance instance) {
        this.instance = instance;
        this.mailbox = instance.mailbox();
        this.observer = TurnObserver.forInstance(mailbox.node(), mailbox.entityType(), mailbox.entityId());
    }

    /** Continues a turn whose handler has returned. */
    void run(Turn turn) {
        long beforeCheckNanos = observer == null ? 0 : mailbox.platform().nanoTime();
        boolean awaitsLease = mustAwaitLease(turn);
        if (observer != null && !awaitsLease) {
            observer.onTurnPermitted(beforeCheckNanos);
        }
        if (held != null && held.tryHold(turn)) {
            return;
        }
        if (commit != null && turn.tryJoin(commit)) {
            return;
        }
        if (!awaitsLease) {
            perform(turn);
        } else if (mailbox.isActive()) {
            awaitLease(turn, () -> perform(turn));
        } else {
            throw onLeaseLost(turn);
        }
    }

    /** The entity counts as writing meanwhile, so that the outputs stay valid. */
    private void awaitLease(@Nullable Turn turn, Runnable next) {
        awaitingLease = turn;
        mailbox.lifecycle().onWriteStarted();
        mailbox.tellAfter(FeatureInput.NO_LEASE_DELAY, new LeaseWait(instance, () -> {
            awaitingLease = null;
            next.run();
        }));
    }

    /** Performs the outputs of {@code onActivate} or {@code onPassivate}, and returns what it has thrown, or null. */
    @Nullable
    Throwable runCallback(Turn turn, Supplier<List<BehaviorOutput>> callback) {
        turn.enterContext(null, RequestContext.empty());
        turn.setOutputs(turn.runInScope(callback));
        if (observer != null) {
            long beforeCheckNanos = mailbox.platform().nanoTime();
            if (mailbox.hasLease()) {
                observer.onTurnPermitted(beforeCheckNanos);
            }
        }
        turn.outputs().forEach(output -> perform(turn, output));
        turn.endObservation(Result.SUCCESS, null);
        return failure == null ? null : failure.getCause();
    }

    /**
     * Returns false if the node has its lease.
     *
     * @throws EntityFailure if it has none, and the turn does not wait for it
     */
    private boolean mustAwaitLease(Turn turn) {
        if (mailbox.hasLease()) {
            return false;
        }
        if (!turn.keepsResult() || mailbox.shard().isStopped()) {
            throw onLeaseLost(turn);
        }
        return true;
    }

    private EntityFailure onLeaseLost(Turn turn) {
        refuseWithoutLease(turn, "the handler's result was discarded");
        return new EntityFailure(
                mailbox, new IllegalStateException("its node lost its lease while a handler was running"), false);
    }

    private void refuseWithoutLease(Turn turn, String outcome) {
        end(turn, Result.REFUSED, null);
        turn.onLeaseLost();
        mailbox.entities().rejector().rejectNoLease(turn.replyTo(), mailbox.label(), outcome);
    }

    /** Any write is encoded first, so that no output has been performed if encoding fails. */
    private void perform(Turn turn) {
        if (turn.effect() instanceof BehaviorOutput.Erase) {
            rejectIfOvertaken(turn);
        }
        Throwable obstacle = turn.encode();
        if (obstacle == null) {
            performOutputs(turn);
        } else if (!(obstacle instanceof ReleaseMismatchException mismatch && tryAwaitRelease(turn, mismatch))) {
            fail(
                    turn,
                    obstacle instanceof DeliveryTracker.WriteAbortedException aborted ? aborted.failure() : obstacle);
        }
        notifyOrThrow();
    }

    private void notifyOrThrow() {
        if (failure != null) {
            throw failure;
        }
        mailbox.forEachFeature(MailboxFeature::onChanged);
    }

    private void performOutputs(Turn turn) {
        List<BehaviorOutput> outputs = turn.outputs();
        try {
            for (int index = 0; index < outputs.size(); index++) {
                perform(turn, outputs.get(index));
            }
        } catch (Throwable thrown) { // Starting a pipe runs user code.
            fail(turn, thrown);
        }
    }

    private void perform(Turn turn, BehaviorOutput output) {
        if (output instanceof BehaviorOutput.Reply || output instanceof BehaviorOutput.Reject) {
            end(turn, output instanceof BehaviorOutput.Reply ? Result.SUCCESS : Result.REJECTED, null);
            turn.answer(output);
        } else if (output instanceof BehaviorOutput.Send send) {
            send.message().run();
        } else if (output instanceof BehaviorOutput.Fail fail) {
            fail(turn, fail.cause());
        } else if (output.isWrite() || output instanceof BehaviorOutput.Erase) {
            Commit alone = Commit.of(turn);
            alone.start();
            commit = alone;
        } else if (held == null || !held.tryHoldTimer(output)) {
            if (output instanceof BehaviorOutput.DeferReply) {
                end(turn, Result.SUCCESS, null);
            }
            instance.featureFor(output).perform(output, turn);
        }
    }

    /** Returns false if the turn had already ended. */
    private boolean end(Turn turn, Result result, @Nullable Throwable cause) {
        turn.endObservation(result, cause);
        DeliveryTracker tracker = instance.trackerIfPresent();
        if (tracker != null && (commit == null || commit.tail() == null)) { // Otherwise its input is that of the tail.
            tracker.clearCurrentInput();
        }
        return turn.tryEnd();
    }

    private void fail(Turn turn, Throwable cause) {
        ApplicationFailures.report(mailbox.label(), cause);
        if (turn.failsInstance()) {
            if (failure != null) { // Only the last failure is logged by the restart.
                mailbox.logFailure(LOG, "failed", failure.userCause());
            }
            failure = new EntityFailure(mailbox, cause, turn.skipsBackoff(), turn.context());
        } else {
            hasIgnoredFailure = true;
            turn.runInContext(() -> {
                mailbox.logFailure(LOG, "has a pipe that failed, and continues without a restart", cause);
                return cause;
            });
        }
        mailbox.entities().counters().failures.increment();
        boolean wasOpen = end(turn, Result.FAILED, cause);
        instance.behavior().environment().onEntityFailed(cause, wasOpen ? turn.replyTo() : ReplyTo.IGNORE);
        if (wasOpen) {

            turn.onFailed(cause);
            turn.answer(new BehaviorOutput.Fail(cause));
        }
    }

    /** Returns whether a turn has failed without a restart since the previous call. */
    boolean takeIgnoredFailure() {
        boolean taken = hasIgnoredFailure;
        hasIgnoredFailure = false;
        return taken;
    }

    /**
     * Fails an attempt whose write another release could not read, and keeps its input for a later instance. Returns false if the input has to fail too.
     */
    private boolean tryAwaitRelease(Turn turn, ReleaseMismatchException mismatch) {
        RolloutGuard rollout = instance.typeContext().rollout();
        RequestDelivery request = rollout.keepsRollback() ? null : turn.asWaitingRequest();
        if (request == null) {
            return false;
        }
        end(turn, Result.REFUSED, null);
        mailbox.awaitRelease(request, mismatch, () -> !rollout.isWaitingForOtherRelease());
        failure = new EntityFailure(mailbox, mismatch, true, turn.context());
        return true;
    }

    /** Turns an erasure into a stored rejection if an earlier release has marked it; see {@link LegacyErasures}. */
    private void rejectIfOvertaken(Turn turn) {
        DeliveryTracker tracker = instance.trackerIfPresent();
        if (tracker != null && tracker.isOvertakenErasure()) {
            discardEffects(turn);
            turn.setOutputs(instance.behavior()
                    .rejectIdempotent(new BehaviorOutput.Reject(
                            LegacyErasures.OVERTAKEN_CODE,
                            mailbox.label() + " was not erased, because a later request has written to it")));
        }
    }

    /** Returns the erasure that is in progress or has just committed. */
    Erasure erasure() {
        return Objects.requireNonNull(commit).erasure();
    }

    void discardEffects(Turn turn) {
        instance.behavior().discardPendingWrite();
        mailbox.forEachFeature(MailboxFeature::onDiscarded);
        try {
            instance.behavior().undoChanges();
        } catch (Throwable thrown) { // Constructors and accessors are user code.
            fail(turn, thrown);
            notifyOrThrow();
        }
    }

    /** Lets the next requests commit together, until {@link #commitGroup}. */
    void openGroup() {
        commit = Commit.openGroup(instance);
    }

    boolean canGroupTake(@Nullable QueuedInput input) {
        return commit != null && input != null && commit.accepts(input);
    }

    int tellsInCommit() {
        return commit == null ? 0 : commit.tellCount();
    }

    /** Lets no further turn join the group that is being collected. */
    void closeGroup() {
        Objects.requireNonNull(commit).close();
    }

    /** Returns whether turns are waiting for their group to be complete. */
    boolean isCollecting() {
        return commit != null && !commit.isStarted() && !commit.isEmpty();
    }

    /** Starts the write of the open group, unless its first turn has started a commit of its own. */
    void commitGroup() {
        Commit group = Objects.requireNonNull(commit);
        if (group.isEmpty()) {
            commit = null;
        } else if (group.isStarted()) {
            return;
        } else if (!group.hasMembers()) {
            continueAfter(group);
        } else if (!mailbox.hasLease()) {
            if (!group.keepsResults() || mailbox.shard().isStopped()) {
                throw onLeaseLostBeforeWrite();
            }
            awaitLease(null, this::commitGroup);
        } else {
            try {
                group.start();
            } catch (Throwable thrown) {
                throw onWriteFailed("the write could not be started", thrown);
            }
        }
    }

    /**
     * Releases the replies and side effects of a write or an erasure that has committed.
     *
     * @param onSucceeded runs after each turn that has succeeded
     */
    void onCommitted(Runnable onSucceeded) {
        Commit committed = Objects.requireNonNull(commit);
        committed.complete(turn -> {
            performOutputs(turn);
            if (failure == null) {
                onSucceeded.run();
            }
        });

        if (committed.isErasure()) {
            try {
                notifyOrThrow();
            } finally {
                mailbox.forEachFeature(MailboxFeature::onErased);
            }
            return;
        }
        instance.updateArchive();
        notifyOrThrow();
        if (instance.trackerIfPresent() != null && mailbox.hasLease()) {
            instance.submit(StoredWork.COMMITTED);
        }
        if (committed.isStateCommitted()) {
            instance.storage().afterCommit(instance);
        }
        continueAfter(committed);
    }

    private void continueAfter(Commit ended) {
        commit = null;
        Turn tail = ended.tail();
        if (tail != null && mustAwaitLease(tail)) {
            awaitLease(tail, () -> performTail(tail));
        } else if (tail != null) {
            performTail(tail);
        }
    }

    private void performTail(Turn tail) {
        if (tail.isEmptyWrite()) {
            tail.setOutputs(tail.runInContext(instance.behavior()::onWriteCommitted));
        }
        perform(tail);
    }

    boolean isAwaitingRetry() {
        return commit != null && commit.isAwaitingRetry();
    }

    /** See {@link Commit#tryKeep}. */
    boolean tryKeepWrite(Throwable cause, boolean mayBeStored) {
        return commit != null && commit.tryKeep(cause, mayBeStored);
    }

    /** Fails the turns whose write may have reached the store, and returns the failure with which to restart. */
    EntityFailure onWriteFailed(String description, Throwable cause) {
        mailbox.entities().counters().failedWrites.add(commit == null ? 0 : commit.writerCount());
        return abandonCommit(true, cause, turn -> {
            end(turn, Result.FAILED, cause);
            turn.onFailed(cause);
            turn.onWriteFailed(description, cause);
        });
    }

    /** Gives up a write that has not reached the store, and returns the failure with which to restart. */
    EntityFailure onLeaseLostBeforeWrite() {
        return abandonCommit(
                false,
                new IllegalStateException("its node lost its lease before a write"),
                turn -> refuseWithoutLease(turn, "the write was not started"));
    }

    private EntityFailure abandonCommit(boolean mayBeStored, Throwable cause, Consumer<Turn> fail) {
        Commit abandoned = commit;
        commit = null;
        boolean skipsBackoff = abandoned != null && abandoned.skipsBackoff();
        if (abandoned != null) {
            abandoned.abandon(mayBeStored).forEach(fail);
        }
        return new EntityFailure(mailbox, cause, skipsBackoff);
    }

    /** Makes a dormant instance hold its timers, and any turn that has to revive it, until {@link #releaseOutputs}. */
    void holdOutputs() {
        held = new HeldOutputs();
    }

    /** Returns whether a turn cannot be completed until the entity has been revived. */
    boolean isAwaitingRevival() {
        return held != null && held.reviving() != null;
    }

    @Nullable
    HeldOutputs heldOutputs() {
        return held;
    }

    void releaseTimers() {
        if (held != null) {
            held.releaseTimers().forEach(timer -> perform(new Turn(instance, null), timer));
        }
    }

    void releaseOutputs() {
        Turn reviving = Objects.requireNonNull(held).reviving();
        releaseTimers();
        held = null;
        if (reviving != null) {
            run(reviving);
        }
    }

    /** Ends the turns that are still open, because the instance is stopping. */
    void close() {
        if (awaitingLease != null) {
            refuseWithoutLease(awaitingLease, "the handler's result was discarded");
        }
        if (commit != null) {
            commit.abandon(false).forEach(turn -> turn.endObservation(Result.FAILED, null));
        }
        Turn reviving = held == null ? null : held.reviving();
        if (reviving != null) {
            reviving.endObservation(Result.FAILED, null);
            reviving.onStopped();
        }
    }
}
