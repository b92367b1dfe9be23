/**
 * The replication protocol, implemented as a state machine without I/O. Deltas are resent until acknowledged. Missed
 * writes are found by comparing causal contexts. A removal whose record was discarded is sent as a <em>sweep</em> of
 * all dead dots, and digests find the rare writes that stay live although they were replaced.
 *
 * <p>A <em>neighbor</em> is any other member, and a <em>peer</em> is a neighbor to which this node sends changes
 * directly. Two members are <em>in sync</em> when they agree on the membership and have observed the same writes of
 * departed replicas.
 *
 * <p>See Enes, Almeida, Baquero and Leitao, "Efficient synchronization of state-based CRDTs" (ICDE 2019), and
 * Goncalves, Almeida, Baquero and Fonte, "DottedDB: Anti-entropy without Merkle trees, deletes without tombstones"
 * (SRDS 2017).
 */
@Internal
@NullMarked
package dev.muster.crdt.replication;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
