/**
 * Publishes a node's metrics and traces through Micrometer. See {@link dev.muster.micrometer.MusterMetrics} and
 * {@link dev.muster.micrometer.MusterTracing}.
 */
@NullMarked
package dev.muster.micrometer;

import org.jspecify.annotations.NullMarked;
