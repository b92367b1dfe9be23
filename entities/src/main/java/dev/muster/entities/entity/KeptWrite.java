package dev.muster.entities.entity;

import dev.muster.entities.lifecycle.StoreResult;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entities.storage.EntityStorage.WriteOutcome;
import dev.muster.membership.retry.Backoff;

/**
 * A write that the store has failed, and that waits as it is, because a restart would repeat or lose the work of its
 * instance. Before each further attempt, it takes the store's fence again, after which no earlier attempt can land. If
 * the store proves that one has landed already, the write counts as committed. If the stored version has changed without
 * that proof, or a move has waited until the stop deadline, the write fails like any other.
 *
 * <p>The entity counts as writing meanwhile, and each failure reaches it as a report of its storage. Not thread safe.
 */
final class KeptWrite {
    /** A write that fails this often, although the fence can be taken in between, is one that the store never takes. */
    private static final int MAX_ATTEMPTS = 10;

    private final EntityMailbox mailbox;
    private final EntityStorage storage;
    private final long versionBefore;
    private final Runnable write;
    private int attempts = 1;
    private boolean isGivenUp;
    private boolean isAwaitingRetry;

    KeptWrite(EntityMailbox mailbox, EntityStorage storage, long versionBefore, Runnable write) {
        this.mailbox = mailbox;
        this.storage = storage;
        this.versionBefore = versionBefore;
        this.write = write;
    }

    /** Schedules another attempt after a failure. Returns false if there is none. */
    boolean tryRetryLater(Throwable cause) {
        boolean holdsUpMove = mailbox.shard().isStopping()
                && !mailbox.shard().servesOnlyRequests()
                && mailbox.shard().isPastStopDeadline();
        if (isGivenUp || attempts >= MAX_ATTEMPTS || holdsUpMove) {
            return false;
        }
        isAwaitingRetry = true;
        mailbox.tellAfter(Backoff.MAX_STORE_DELAY, new EntityStorage.Continuation(storage, () -> retry(cause)));
        return true;
    }

    private void retry(Throwable cause) {
        if (!mailbox.entities().hasLease()) {
            reportFailure(cause);
            return;
        }
        if (versionBefore == EntityStorage.UNKNOWN_VERSION) { // Such a write is kept only until it reaches the store.
            startAttempt();
            return;
        }
        storage.rewindTo(versionBefore, outcome -> {
            if (outcome == WriteOutcome.NOT_STORED) {
                attempts++;
                startAttempt();
            } else if (outcome == WriteOutcome.STORED && mailbox.entities().hasLease()) {
                isAwaitingRetry = false;
                mailbox.tell(new EntityStorage.Report(storage, StoreResult.SUCCEEDED, null));
            } else {
                isGivenUp = outcome == WriteOutcome.UNKNOWN;
                reportFailure(cause);
            }
        });
    }

    private void startAttempt() {
        isAwaitingRetry = false;
        write.run();
    }

    /** Returns whether the last attempt has failed, and the next one has not started. */
    boolean isAwaitingRetry() {
        return isAwaitingRetry;
    }

    private void reportFailure(Throwable cause) {
        mailbox.tell(new EntityStorage.Report(storage, StoreResult.FAILED, cause));
    }
}
