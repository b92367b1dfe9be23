/**
 * Runs real PostgreSQL servers and PgBouncer from installed binaries, for tests and development. Each process listens
 * on loopback and exits with the JVM that started it.
 */
@NullMarked
package dev.muster.postgresql;

import org.jspecify.annotations.NullMarked;
