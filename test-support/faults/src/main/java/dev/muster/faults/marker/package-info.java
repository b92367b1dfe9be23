/** The marker of this module's internal packages. */
@Internal
@NullMarked
package dev.muster.faults.marker;

import org.jspecify.annotations.NullMarked;
