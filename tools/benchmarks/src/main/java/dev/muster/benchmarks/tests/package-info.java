/** Summarizes the slowest, flaky and skipped tests of a build. */
@NullMarked
package dev.muster.benchmarks.tests;

import org.jspecify.annotations.NullMarked;
