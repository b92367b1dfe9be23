/**
 * The API that all stores share: the event log, and the exceptions with which a write fails.
 *
 * <p>Every persistence id has a <em>fence</em>: an epoch number in the store that each recovery increments. A write
 * carries the epoch of its recovery and is rejected once a higher epoch exists, so a stale owner of an entity cannot
 * write.
 */
@NullMarked
package dev.muster.persistence;

import org.jspecify.annotations.NullMarked;
