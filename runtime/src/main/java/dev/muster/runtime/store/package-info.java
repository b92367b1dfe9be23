/** Selects the store that a node is configured with, and gives the rest of the runtime access to it. */
@NullMarked
package dev.muster.runtime.store;

import org.jspecify.annotations.NullMarked;
