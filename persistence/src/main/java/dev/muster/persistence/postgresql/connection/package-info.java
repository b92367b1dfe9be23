/** Connections to PostgreSQL: batching, retries, failover, and the detection of lost writes. */
@Internal
@NullMarked
package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
