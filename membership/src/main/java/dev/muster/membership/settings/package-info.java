/** Reads the files in which an application keeps its settings, for nodes and for commands. */
@Internal
@NullMarked
package dev.muster.membership.settings;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
