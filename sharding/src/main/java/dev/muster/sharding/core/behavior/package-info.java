/**
 * Runs an entity's handlers and turns their effects into outputs for the host to perform. The same code runs on a node
 * and in {@code EntityKit}.
 */
@NullMarked
package dev.muster.sharding.core.behavior;

import org.jspecify.annotations.NullMarked;
