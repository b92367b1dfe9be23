/** Argument parsing and exit codes for the commands that work directly on a store. */
@Internal
@NullMarked
package dev.muster.persistence.command;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
