/**
 * The causal core on which all CRDTs are built: writes identified by dots, shards that hold the writes of many keys
 * under one causal context, and hybrid logical time. Each CRDT is a view of a shard. A write is <em>live</em> until a
 * later write replaces or removes it.
 *
 * <p>See Almeida, Shoker and Baquero, "Delta state replicated data types" (2018), sections 4 and 7. For sharing one
 * context among many keys, see Goncalves, Almeida, Baquero and Fonte, "DottedDB: Anti-entropy without Merkle trees,
 * deletes without tombstones" (SRDS 2017).
 */
@NullMarked
package dev.muster.crdt.causal;

import org.jspecify.annotations.NullMarked;
