/** Serves the node's HTTP API on the application's own port, in Spring MVC and WebFlux. */
@Internal
@NullMarked
package dev.muster.spring.api;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
