/**
 * Runs the steps of a {@link dev.muster.sharding.Workflow}, as decided by the state machine in the {@code saga}
 * package.
 */
@Internal
@NullMarked
package dev.muster.workflows.runner;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
