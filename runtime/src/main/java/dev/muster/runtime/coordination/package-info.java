/**
 * Distributed locks, semaphores, leader election and compare-and-set cells, all implemented as entities. The fencing
 * tokens correspond to the sequencers in Burrows, "The Chubby lock service for loosely-coupled distributed systems",
 * OSDI 2006.
 */
@NullMarked
package dev.muster.runtime.coordination;

import org.jspecify.annotations.NullMarked;
