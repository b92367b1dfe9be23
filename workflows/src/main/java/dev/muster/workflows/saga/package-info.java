/**
 * The pure state machine that takes a workflow through its steps and compensations, and the records in which its
 * progress is stored. It implements sagas (Garcia-Molina and Salem, 1987).
 */
@Internal
@NullMarked
package dev.muster.workflows.saga;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
