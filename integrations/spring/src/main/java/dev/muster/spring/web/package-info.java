/**
 * Serves the node's HTTP endpoints ("pages": the console, the admin API, metrics and probes) on Spring Boot's
 * management port.
 */
@NullMarked
package dev.muster.spring.web;

import org.jspecify.annotations.NullMarked;
