package dev.muster.testkit.process;

/** Receives each line that a forked process writes to standard output or standard error. */
@FunctionalInterface
public interface OutputListener {
    OutputListener NO_OP = (process, nanos, text) -> {};

    /**
     * Handles one line. Each process has a dedicated thread that delivers its lines in order, and lines of different
     * processes are delivered concurrently. A listener that falls behind loses the oldest lines and receives a line
     * with their count instead; the log file still has them.
     *
     * @param process the name that the process was launched with
     * @param nanos this JVM's {@link System#nanoTime} when the line arrived
     * @param text the line without its terminator; lines longer than
     *     {@link dev.muster.harness.JvmOutputReader#MAX_LINE_BYTES} bytes are split
     */
    void onLine(String process, long nanos, String text);
}
