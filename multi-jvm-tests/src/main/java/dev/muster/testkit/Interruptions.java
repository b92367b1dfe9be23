package dev.muster.testkit;

/** Handles the interruption of a waiting test thread, for example by a JUnit timeout. */
final class Interruptions {
    private Interruptions() {}

    /** Restores the thread's interrupt flag and returns the exception to throw. */
    static IllegalStateException toUnchecked(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new IllegalStateException("The test was interrupted while waiting", cause);
    }
}
