/** Writes the server-sent events that a Spring MVC or WebFlux controller returns. */
@Internal
@NullMarked
package dev.muster.spring.sse;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
