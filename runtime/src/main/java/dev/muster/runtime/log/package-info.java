/** Filters Pekko's log output and forwards it to SLF4J. */
@NullMarked
package dev.muster.runtime.log;

import org.jspecify.annotations.NullMarked;
