/** The {@code rate-limit} case, which measures a rate limit with many waiting workflows. */
@NullMarked
package dev.muster.benchmarks.limits;

import org.jspecify.annotations.NullMarked;
