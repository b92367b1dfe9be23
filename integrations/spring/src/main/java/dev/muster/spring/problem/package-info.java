/** Turns Muster failures that escape a controller into RFC 9457 problem responses. */
@Internal
@NullMarked
package dev.muster.spring.problem;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
