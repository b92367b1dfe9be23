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

/**
 * Reads the durable log and stores commits in it without using the replicator's thread, and logs failures. Thread safe.
 */
public final class DurableLogClient {
    private static final Logger LOG = OneLineLogger.of(DurableLogClient.class);

    private final DurableLog log;
    private final Executor executor;
    private final CompletableFuture<Void> corruption = new CompletableFuture<>();
    private volatile @Nullable String lastFailure;

    /** Creates a client that encodes and decodes records on the executor. */
    public DurableLogClient(DurableLog log, Executor executor) {
        this.log = log;
        this.executor = executor;
    }

    /** Acquires the log's fence and replays its records. */
    public CompletionStage<ReplayedLog> open() {
        return CompletableFuture.completedFuture(log)
                .thenComposeAsync(DurableLog::open, executor)
                .thenApplyAsync(ReplayedLog::replay, executor)
                .whenComplete((state, failure) -> {
                    if (failure != null) {
                        onFailure("read", failure);
                    }
                });
    }

    /** Appends the commit's records in sequence. If the commit is a snapshot, all earlier records are then deleted. */
    public CompletionStage<Void> storeCommit(LogCommit commit) {
        CompletionStage<Void> stored = CompletableFuture.completedFuture(null);
        for (int next = 0; next < commit.recordCount(); next++) {
            int index = next;
            stored = stored.thenComposeAsync(before -> log.append(commit.encodeRecord(index)), executor);
        }
        if (commit.isSnapshot()) {
            stored = stored.thenCompose(all -> log.keepLast(commit.recordCount()));
        }
        return stored.whenComplete((done, failure) -> {
            if (failure != null) {
                onFailure("stored", failure);
            } else if (lastFailure != null) {
                lastFailure = null;
                LOG.info("Durable keys are being stored again");
            }
        });
    }

    /**
     * Returns a stage that fails if the log turns out to be undecodable, which retrying cannot fix. Otherwise it never
     * completes.
     */
    public CompletionStage<Void> corruption() {
        return corruption;
    }

    /**
     * Returns a description of this node's last failed log operation, or empty if there was none or a commit has
     * succeeded since.
     */
    public Optional<String> lastFailure() {
        return Optional.ofNullable(lastFailure);
    }

    private void onFailure(String pastParticiple, Throwable failure) {
        Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
        String reason = cause instanceof MalformedFrameException
                ? "their log is corrupt or was written by a later release: " + cause.getMessage()
                : cause.getMessage();
        String message = "Durable keys cannot be " + pastParticiple + ": " + reason;
        if (!message.equals(lastFailure)) {
            LOG.warn("{}; retrying", message);
        }
        lastFailure = message;
        if (cause instanceof MalformedFrameException) {
            corruption.completeExceptionally(cause);
        }
    }
}
