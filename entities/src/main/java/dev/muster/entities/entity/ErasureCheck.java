package dev.muster.entities.entity;

import dev.muster.entities.storage.EntityStorage;
import dev.muster.entityapi.protocol.DeletionHold;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The step between a handler that erases its entity and the erasure, in which the type's consumers may object. The entity
 * counts as writing meanwhile, so the handler's result stays valid. Not thread safe.
 */
final class ErasureCheck {
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    /** How long an entity serves nothing else, so that a handler that has started outside work need not run again. */
    private static final Duration MAX_WAIT_IN_TURN = Duration.ofMinutes(1);

    private final Turn turn;
    private final EntityMailbox mailbox;
    private final long startNanos;

    /** The message that ends the step. */
    record Verdict(Turn turn, Optional<String> reasonToWait) {}

    ErasureCheck(Turn turn) {
        this.turn = turn;
        this.mailbox = turn.instance().mailbox();
        this.startNanos = mailbox.platform().nanoTime();
    }

    /** Returns true if the erasure may start at once. Otherwise the entity will receive a {@link Verdict}. */
    boolean tryPassNow() {
        CompletableFuture<Optional<String>> answer = ask();
        if (answer.isDone()
                && !answer.isCompletedExceptionally()
                && answer.join().isEmpty()) {
            return true;
        }
        continueAfter(answer);
        return false;
    }

    private CompletableFuture<Optional<String>> ask() {
        return mailbox.deletionHold().checkErasure(mailbox.entityId());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback handles the failure.
    private void continueAfter(CompletableFuture<Optional<String>> answer) {
        answer.whenComplete((reason, failure) -> mailbox.tell(asStep(() -> {
            if (failure == null) {
                onAnswer(reason, reason.isPresent() && keepsResult());
            } else {
                // An outage is not a hold. If the turn ended, later asks would pass the erasure, and then be erased.
                onAnswer(DeletionHold.reasonOf(failure), true);
            }
        })));
    }

    private boolean keepsResult() {
        return turn.isFromCaller()
                && turn.unrepeatableRequest() != null
                && mailbox.platform().nanoTime() - startNanos < MAX_WAIT_IN_TURN.toNanos();
    }

    private void onAnswer(Optional<String> reason, boolean waitsInTurn) {
        if (waitsInTurn && !mailbox.shard().isStopping()) {
            mailbox.tellAfter(RETRY_DELAY, asStep(() -> continueAfter(ask())));
        } else {
            mailbox.tell(new Verdict(turn, reason));
        }
    }

    private EntityStorage.Continuation asStep(Runnable step) {
        return new EntityStorage.Continuation(turn.instance().storage(), step);
    }
}
