/** What callers wait while nodes are killed, leave, are restarted or start all at once. */
@NullMarked
package dev.muster.benchmarks.restart;

import org.jspecify.annotations.NullMarked;
