/**
 * The implementation of {@link dev.muster.sharding.EntityKit}, which runs one entity with an in-memory store and
 * virtual time.
 */
@NullMarked
package dev.muster.sharding.testkit;

import org.jspecify.annotations.NullMarked;
