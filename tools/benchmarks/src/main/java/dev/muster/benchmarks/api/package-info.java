/** The {@code api} case: the HTTP API compared with a hand-written Spring MVC controller. */
@NullMarked
package dev.muster.benchmarks.api;

import org.jspecify.annotations.NullMarked;
