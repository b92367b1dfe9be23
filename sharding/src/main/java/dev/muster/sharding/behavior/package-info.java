/** What an entity's code makes of a request: its handlers, its state and their outputs, the same on a node and in {@code EntityKit}. */
@NullMarked
package dev.muster.sharding.behavior;

import org.jspecify.annotations.NullMarked;
