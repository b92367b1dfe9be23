package dev.muster.runtime.source;

import java.util.Map;
import java.util.concurrent.CompletionStage;

/** Monitors and repairs one source across the whole cluster. */
public final class Source {
    Source() {}

    public CompletionStage<SourceStatus> status() {
        return java.util.concurrent.CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    public CompletionStage<Void> pause() {
        return java.util.concurrent.CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    public CompletionStage<Void> resume() {
        return java.util.concurrent.CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    public CompletionStage<Boolean> skip(String partition, String position) {
        return java.util.concurrent.CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    public CompletionStage<Map<String, Long>> previewReset(Start start) {
        return java.util.concurrent.CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    public CompletionStage<Void> reset(Start start) {
        return java.util.concurrent.CompletableFuture.failedFuture(new UnsupportedOperationException());
    }
}
