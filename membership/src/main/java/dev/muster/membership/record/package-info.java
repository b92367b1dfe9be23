/** Reads, writes and challenges the cluster record in the store, and counts quorums against it. */
@Internal
@NullMarked
package dev.muster.membership.record;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
