/** Replicated data in a store: a log of a snapshot and the changes since, and how it is merged into a cluster. */
@NullMarked
package dev.muster.crdt.durable;

import org.jspecify.annotations.NullMarked;
