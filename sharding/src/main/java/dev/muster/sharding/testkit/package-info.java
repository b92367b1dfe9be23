/**
 * The implementation of {@link dev.muster.sharding.EntityKit}, which runs one entity on a simulated node. The classes
 * here stand in for the test and for all other entities.
 */
@Internal
@NullMarked
package dev.muster.sharding.testkit;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
