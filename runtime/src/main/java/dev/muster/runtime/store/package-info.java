/** Locates the driver and opens readers for the store that a node is configured with. */
@NullMarked
package dev.muster.runtime.store;

import org.jspecify.annotations.NullMarked;
