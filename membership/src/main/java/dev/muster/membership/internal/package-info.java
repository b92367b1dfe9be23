/** Aliases that keep the former names of classes that are referenced in configuration. */
@Internal
@NullMarked
package dev.muster.membership.internal;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
