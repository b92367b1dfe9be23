/** The control channel between a test and a forked JVM: frames, serialization and bounded queues. */
@NullMarked
package dev.muster.testkit.control;

import org.jspecify.annotations.NullMarked;
