/**
 * The SQLite store: journal, snapshot store, durable state store and event log in one file, which the JVMs of one
 * machine share. Each JVM writes through a single thread, and a fence rejects stale writers.
 */
@Internal
@NullMarked
package dev.muster.persistence.sqlite;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
