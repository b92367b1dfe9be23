/**
 * The interface that the SQLite, PostgreSQL and Cassandra stores implement, and the serialized values that cross it.
 */
@NullMarked
package dev.muster.persistence.store;

import org.jspecify.annotations.NullMarked;
