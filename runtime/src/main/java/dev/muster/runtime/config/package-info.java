/** Reads a node's settings from all sources, validates them, and builds the configuration of its actor system. */
@NullMarked
package dev.muster.runtime.config;

import org.jspecify.annotations.NullMarked;
