/** What entities do, for whoever watches: times and sizes, spans of traces (W3C Trace Context), and the context of log lines. */
@NullMarked
package dev.muster.sharding.observation;

import org.jspecify.annotations.NullMarked;
