/** The entities of one shard on its owner, and the features that are plugged into them. */
@Internal
@NullMarked
package dev.muster.entities.shard;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
