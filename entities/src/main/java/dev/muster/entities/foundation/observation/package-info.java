/**
 * Instrumentation of entities: timings and sizes, trace spans (W3C Trace Context), the logging MDC, and hot-key
 * detection.
 *
 * <p>Hot keys are found with the Space-Saving sketch of Metwally, Agrawal and El Abbadi, "Efficient Computation of
 * Frequent and Top-k Elements in Data Streams" (ICDT 2005), under exponential decay.
 */
@Internal
@NullMarked
package dev.muster.entities.foundation.observation;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
