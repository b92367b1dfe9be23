/**
 * Conflict-free replicated data types (CRDTs) and presence tracking.
 *
 * <p>Applications start at {@link dev.muster.crdt.Crdts} and use its handles, such as
 * {@link dev.muster.crdt.CounterHandle}. The records named after the CRDTs, such as {@link dev.muster.crdt.PNCounter}
 * and {@link dev.muster.crdt.AWSet}, implement the algorithms behind the handles as immutable views of a shard.
 */
@NullMarked
package dev.muster.crdt;

import org.jspecify.annotations.NullMarked;
