/**
 * The implementation behind {@code Node}: the application's declarations, the running components, and their metrics and
 * HTTP routes.
 */
@Internal
@NullMarked
package dev.muster.runtime.node;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
