/** Writes the server-sent events that a Spring MVC or WebFlux controller returns. */
@NullMarked
package dev.muster.spring.sse;

import org.jspecify.annotations.NullMarked;
