/**
 * The Pekko Persistence plugins, which work with any {@link dev.muster.membership.store.Store}, and the tracking of
 * fences and lost writes.
 */
@Internal
@NullMarked
package dev.muster.persistence.plugin;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
