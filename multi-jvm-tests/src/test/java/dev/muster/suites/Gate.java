package dev.muster.suites;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Keeps work unfinished until the test opens it. Each node's JVM has its own gate, which starts closed. */
final class Gate {
    private static final CompletableFuture<Void> OPENED = new CompletableFuture<>();

    private Gate() {}

    static void open() {
        OPENED.complete(null);
    }

    static boolean isOpen() {
        return OPENED.isDone();
    }

    static CompletionStage<Void> opened() {
        return OPENED;
    }
}
