/** Stores durable replicated data in the journal. */
@NullMarked
package dev.muster.runtime.durable;

import org.jspecify.annotations.NullMarked;
