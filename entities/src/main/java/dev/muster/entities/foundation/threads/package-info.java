/**
 * The threads that run user code: the entity pool, detection of blocked handlers, executors for blocking calls, and
 * draining of background work before a shard moves. Also the executor that carries frames between nodes.
 */
@Internal
@NullMarked
package dev.muster.entities.foundation.threads;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
