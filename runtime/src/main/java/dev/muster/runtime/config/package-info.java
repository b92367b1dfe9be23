/** Reads a node's settings from all sources, validates them, and builds the configuration of its actor system. */
@Internal
@NullMarked
package dev.muster.runtime.config;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
