/** JMH benchmarks of the operations that run for every message, packet or delta. */
@NullMarked
package dev.muster.benchmarks.micro;

import org.jspecify.annotations.NullMarked;
