/**
 * The Cassandra store: journal, snapshot store, durable state store and event log. Writes are lightweight transactions
 * that check the entity's fence, and readers follow the events of a type through a time-bucketed index.
 */
@Internal
@NullMarked
package dev.muster.persistence.cassandra;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
