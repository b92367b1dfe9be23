/**
 * Failure detection and membership dissemination with SWIM (Das, Gupta, Motivala, DSN 2002), the Lifeguard extensions
 * (Dadgar, Phillips, Currey, arXiv 1707.00788), and the additional rules listed in
 * {@link dev.muster.membership.swim.SwimRule}.
 *
 * <p>{@link dev.muster.membership.swim.Swim} is the pure state machine, {@code SwimActor} runs it, and
 * {@link dev.muster.membership.swim.SwimFailureDetector} reports its results to Pekko Cluster.
 */
@Internal
@NullMarked
package dev.muster.membership.swim;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
