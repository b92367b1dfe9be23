package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.storage.EntityStorage;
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
        if (answer.isDone() && answer.join().isEmpty()) {
            return true;
        }
        continueAfter(answer);
        return false;
    }

    private CompletableFuture<Optional<String>> ask() {
        return mailbox.deletionHold().checkErasure(mailbox.entityId());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The answer never fails.
    private void continueAfter(CompletableFuture<Optional<String>> answer) {
        answer.thenAccept(reason -> mailbox.tell(asStep(() -> onAnswer(reason))));
    }

    private void onAnswer(Optional<String> reason) {
        if (reason.isPresent()
                && turn.unrepeatableRequest() != null
                && !mailbox.shard().isStopping()
                && mailbox.platform().nanoTime() - startNanos < MAX_WAIT_IN_TURN.toNanos()) {
            mailbox.tellAfter(RETRY_DELAY, asStep(() -> continueAfter(ask())));
        } else {
            mailbox.tell(new Verdict(turn, reason));
        }
    }

    private EntityStorage.Continuation asStep(Runnable step) {
        return new EntityStorage.Continuation(turn.instance().storage(), step);
    }
}
