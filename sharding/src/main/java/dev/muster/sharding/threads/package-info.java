/**
 * The threads that run user code: the entity pool, detection of blocked handlers, executors for blocking calls, and
 * draining of background work before a shard moves.
 */
@NullMarked
package dev.muster.sharding.threads;

import org.jspecify.annotations.NullMarked;
