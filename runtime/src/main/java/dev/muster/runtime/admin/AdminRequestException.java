package dev.muster.runtime.admin;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestRejected;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Rejects an admin request that is well-formed but cannot be fulfilled. It carries the HTTP status and a message for
 * the operator.
 */
public final class AdminRequestException extends RuntimeException {
    private final int status;

    public AdminRequestException(int status, String message) {
        super(message);
        this.status = status;
    }

    /** Waits for a command that is safe to repeat, and turns its failure into a response with the status 409. */
    public static <T> T await(String command, CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().join();
        } catch (CompletionException failed) {
            Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
            if (cause instanceof EntityException && !(cause instanceof RequestRejected)) {
                throw new AdminRequestException(
                        409,
                        command + " did not complete and may have taken partial effect; it is safe to repeat the"
                                + " command. Cause: " + cause.getMessage());
            }
            throw new AdminRequestException(409, Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
        }
    }

    int status() {
        return status;
    }
}
