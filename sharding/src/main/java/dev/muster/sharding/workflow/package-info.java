/**
 * Runs the steps of a {@link dev.muster.sharding.Workflow}, as decided by the state machine in the {@code saga}
 * package.
 */
@NullMarked
package dev.muster.sharding.workflow;

import org.jspecify.annotations.NullMarked;
