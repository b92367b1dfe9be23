/** What travels between a test and a forked JVM, in frames and bounded queues. */
@NullMarked
package dev.muster.testkit.control;

import org.jspecify.annotations.NullMarked;
