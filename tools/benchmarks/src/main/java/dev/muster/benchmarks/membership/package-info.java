/** What it costs to be a member while nothing happens: traffic and processor time of idle clusters. */
@NullMarked
package dev.muster.benchmarks.membership;

import org.jspecify.annotations.NullMarked;
