/** Lets Muster's own entities finish background work before their shard moves. */
@NullMarked
package dev.muster.sharding.handoff;

import org.jspecify.annotations.NullMarked;
