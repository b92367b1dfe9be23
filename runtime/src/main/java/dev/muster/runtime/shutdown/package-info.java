/** Shuts a node down gracefully, and exits the process when a node cannot continue. */
@NullMarked
package dev.muster.runtime.shutdown;

import org.jspecify.annotations.NullMarked;
