/**
 * Records the history of client operations and node events during a test, and checks it for consistency.
 *
 * <p>The approach is Jepsen's. Clients record each operation when it starts and when its outcome is known, and after
 * the run a checker decides whether a correct system could have produced those results. An operation took effect (ok),
 * certainly did not (fail), or has an unknown outcome (info), as after a timeout or a node crash. The third case makes
 * checking under faults both hard and valuable, because such an operation may take effect at any time after its start,
 * or never.
 *
 * <pre>
 * History (thread safe, has the clock) --&gt; Transcript (immutable, has a text format) --&gt; Checks --&gt; Verdict
 * </pre>
 *
 * <p>Everything except the recorder {@link dev.muster.testkit.history.History} is pure and uses no clock, threads or
 * I/O. The checkers follow Jepsen's {@code counter}, {@code set-full} and {@code linearizable}, Maelstrom's
 * {@code pn-counter}, and Wing and Gong's linearization search ("Testing and Verifying Concurrent Objects", 1993) with
 * Lowe's memoization ("Testing for Linearizability", 2017).
 */
@NullMarked
package dev.muster.testkit.history;

import org.jspecify.annotations.NullMarked;
