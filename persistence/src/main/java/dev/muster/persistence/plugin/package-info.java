/**
 * Code that the SQLite and Cassandra plugins share: adapters to Pekko's plugin API, serialization, and the tracking of
 * fences and lost writes.
 */
@NullMarked
package dev.muster.persistence.plugin;

import org.jspecify.annotations.NullMarked;
