/**
 * The entity core, which runs and stores entities on one node. It depends neither on the cluster nor on workflows,
 * so the test kits can run it on one thread.
 */
@Internal
@NullMarked
package dev.muster.sharding.core;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
