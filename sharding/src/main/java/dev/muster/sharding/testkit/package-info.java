/** Runs one entity for {@link dev.muster.sharding.EntityKit}, with an in-memory store and virtual time. */
@NullMarked
package dev.muster.sharding.testkit;

import org.jspecify.annotations.NullMarked;
