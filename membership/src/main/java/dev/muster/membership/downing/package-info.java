/**
 * Decides which members survive a network partition. The package contains the strategies, modeled on those of Pekko's
 * split brain resolver, the view of the cluster that they evaluate, and a command that replays the downing decisions in
 * a node's log.
 */
@Internal
@NullMarked
package dev.muster.membership.downing;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
