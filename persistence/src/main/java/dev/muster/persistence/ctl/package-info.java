/** The entry point of the commands that work directly on a store, and the {@code schema} command. */
@NullMarked
package dev.muster.persistence.ctl;

import org.jspecify.annotations.NullMarked;
