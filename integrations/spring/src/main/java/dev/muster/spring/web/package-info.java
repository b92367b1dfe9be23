/**
 * Serves the node's HTTP endpoints ("pages": the console, the admin API, metrics and probes) on Spring Boot's
 * management port.
 */
@Internal
@NullMarked
package dev.muster.spring.web;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
