/**
 * Runs an entity's handlers and turns their effects into outputs for the host to perform. The same code runs on a node
 * and in {@code EntityKit}.
 */
@Internal
@NullMarked
package dev.muster.entities.behavior;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
