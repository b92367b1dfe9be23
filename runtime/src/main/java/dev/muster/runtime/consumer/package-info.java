/**
 * Consumers, which build projections from the events of entities. A consumer sends messages to other entities, writes
 * to an SQL database, or calls an arbitrary function.
 */
@NullMarked
package dev.muster.runtime.consumer;

import org.jspecify.annotations.NullMarked;
