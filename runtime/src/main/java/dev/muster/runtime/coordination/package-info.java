/**
 * Locks, semaphores, leaders and cells, made of entities. Fencing tokens are the sequencers of Burrows, "The Chubby lock service for loosely-coupled
 * distributed systems", OSDI 2006.
 */
@NullMarked
package dev.muster.runtime.coordination;

import org.jspecify.annotations.NullMarked;
