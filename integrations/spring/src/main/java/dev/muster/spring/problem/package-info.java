/** Turns Muster failures that escape a controller into RFC 9457 problem responses. */
@NullMarked
package dev.muster.spring.problem;

import org.jspecify.annotations.NullMarked;
