/** The executor configurator, which keeps this package because applications name it in their settings. */
@Internal
@NullMarked
package dev.muster.sharding.threads;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
