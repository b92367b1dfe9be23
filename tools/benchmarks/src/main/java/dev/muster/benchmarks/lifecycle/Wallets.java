package dev.muster.benchmarks.lifecycle;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** A single-node cluster of event-sourced entities. Each request to one of them returns its balance. */
interface Wallets {
    Duration ASK_TIMEOUT = Duration.ofSeconds(60);

    /** Persists one event, which adds 1 to the balance. */
    CompletableFuture<Long> deposit(String id);

    /** Persists nothing. */
    CompletableFuture<Long> readBalance(String id);

    /** Leaves the cluster gracefully and waits until the node has stopped. */
    void stop();

    /** Counts the activations and passivations that the entities report. */
    record Counts(AtomicLong activations, AtomicLong passivations) {
        long inMemory() {
            return activations.get() - passivations.get();
        }
    }
}
