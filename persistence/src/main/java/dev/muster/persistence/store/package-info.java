/**
 * The base class of the SQLite, PostgreSQL and Cassandra stores, the operations that each of them implements, and the
 * serialized values that those take.
 */
@Internal
@NullMarked
package dev.muster.persistence.store;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
