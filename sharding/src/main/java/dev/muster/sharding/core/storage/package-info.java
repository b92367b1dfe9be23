/**
 * Entity persistence and recovery: events and snapshots in the journal, or the whole state in the durable state store.
 */
@NullMarked
package dev.muster.sharding.core.storage;

import org.jspecify.annotations.NullMarked;
