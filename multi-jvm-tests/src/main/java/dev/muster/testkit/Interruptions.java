package dev.muster.testkit;

/** A test that is interrupted while it waits, as by a timeout of JUnit. */
final class Interruptions {
    private Interruptions() {}

    /** What to throw; the thread is interrupted again. */
    static IllegalStateException toUnchecked(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new IllegalStateException("The test was interrupted while waiting", cause);
    }
}
