/** Connections to PostgreSQL: batching, retries, failover, and the detection of lost writes. */
@NullMarked
package dev.muster.persistence.postgresql.connection;

import org.jspecify.annotations.NullMarked;
