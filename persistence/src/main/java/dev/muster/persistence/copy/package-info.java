/** Copies a stopped SQLite store into PostgreSQL. */
@NullMarked
package dev.muster.persistence.copy;

import org.jspecify.annotations.NullMarked;
