/** What an entity stores, and how it gets that back: events and snapshots in the journal, or its state as a whole. */
@NullMarked
package dev.muster.sharding.storage;

import org.jspecify.annotations.NullMarked;
