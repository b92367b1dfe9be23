package dev.muster.membership.threads;

import java.util.function.BiConsumer;

/**
 * Passes what application code has thrown to the multi-JVM test kit, which a log could not tell from Muster's own
 * failures. The listener is static because the kit has to set it before the JVM's node exists. Thread safe.
 */
public final class ApplicationFailures {
    private static volatile BiConsumer<String, Throwable> listener = (subject, thrown) -> {};

    private ApplicationFailures() {}

    /** Sets the listener of this JVM. It runs on the thread that caught the exception, and must not throw or block. */
    public static void setListener(BiConsumer<String, Throwable> newListener) {
        listener = newListener;
    }

    /** Reports an exception of the application's code for a subject, such as {@code Account [a]}. */
    public static void report(String subject, Throwable thrown) {
        listener.accept(subject, thrown);
    }
}
