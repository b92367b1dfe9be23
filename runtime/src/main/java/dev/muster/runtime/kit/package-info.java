/** The internals of {@code ApplicationKit}: runs of a seed, the search over seeds, shrinking, and failure reports. */
@NullMarked
package dev.muster.runtime.kit;

import org.jspecify.annotations.NullMarked;
