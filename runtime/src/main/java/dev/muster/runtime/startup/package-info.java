/** Connects the store to the checks that decide whether a node may start on it. */
@NullMarked
package dev.muster.runtime.startup;

import org.jspecify.annotations.NullMarked;
