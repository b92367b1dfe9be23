/**
 * Runs the steps of a {@link dev.muster.sharding.Workflow}, as decided by the state machine in the {@code saga}
 * package.
 */
@Internal
@NullMarked
package dev.muster.sharding.workflow;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
