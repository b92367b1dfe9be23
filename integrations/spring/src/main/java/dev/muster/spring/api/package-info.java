/** Serves the node's HTTP API on the application's own port, in Spring MVC and WebFlux. */
@NullMarked
package dev.muster.spring.api;

import org.jspecify.annotations.NullMarked;
