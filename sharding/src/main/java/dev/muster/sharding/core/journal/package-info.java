/** The interface through which event-sourced entities reach their store, and its implementation on Pekko's plugins. */
@NullMarked
package dev.muster.sharding.core.journal;

import org.jspecify.annotations.NullMarked;
