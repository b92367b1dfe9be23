package dev.muster.crdt.durable;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Reads a log and stores commits in it, away from the thread of the replicator, and says when that fails. Thread safe. */
public final class LogAccess {
    private static final Logger LOG = OneLineLogger.of(LogAccess.class);

    private final DurableLog log;
    private final Executor executor;
    private final CompletableFuture<Void> damage = new CompletableFuture<>();
    private volatile @Nullable String fault;

    /** Encodes and decodes with the executor. */
    public LogAccess(DurableLog log, Executor executor) {
        this.log = log;
        this.executor = executor;
    }

    /** Takes the fence, and replays the log. */
    public CompletionStage<StoredState> open() {
        return CompletableFuture.completedFuture(log)
                .thenComposeAsync(DurableLog::open, executor)
                .thenApplyAsync(StoredState::of, executor)
                .whenComplete((state, failure) -> {
                    if (failure != null) {
                        failed("read", failure);
                    }
                });
    }

    /** Appends the records one after the other, and deletes those that a snapshot replaces. */
    public CompletionStage<Void> store(Commit commit) {
        CompletionStage<Void> stored = CompletableFuture.completedFuture(null);
        for (int next = 0; next < commit.size(); next++) {
            int number = next;
            stored = stored.thenComposeAsync(before -> log.append(commit.record(number)), executor);
        }
        if (commit.isSnapshot()) {
            stored = stored.thenCompose(all -> log.keepLast(commit.size()));
        }
        return stored.whenComplete((done, failure) -> {
            if (failure != null) {
                failed("stored", failure);
            } else if (fault != null) {
                fault = null;
                LOG.info("durable keys are stored again");
            }
        });
    }

    /** Fails once the log has turned out to be unreadable, which waiting does not mend; never ends otherwise. */
    public CompletionStage<Void> damage() {
        return damage;
    }

    /** Why this node's last attempt failed, if it did. */
    public Optional<String> fault() {
        return Optional.ofNullable(fault);
    }

    private void failed(String verb, Throwable failure) {
        Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
        String reason = cause instanceof MalformedFrameException
                ? "their log is damaged, or of a later release: " + cause.getMessage()
                : cause.getMessage();
        String sentence = "durable keys cannot be " + verb + ": " + reason;
        if (!sentence.equals(fault)) {
            LOG.warn("{}; this node tries again", sentence);
        }
        fault = sentence;
        if (cause instanceof MalformedFrameException) {
            damage.completeExceptionally(cause);
        }
    }
}
