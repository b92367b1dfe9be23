/**
 * Entity persistence and recovery: events and snapshots in the journal, or the whole state in the durable state store.
 */
@Internal
@NullMarked
package dev.muster.entities.storage;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
