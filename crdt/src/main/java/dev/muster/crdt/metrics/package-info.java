/** The counts of replication and hand-overs that a node exports as metrics. */
@Internal
@NullMarked
package dev.muster.crdt.metrics;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
