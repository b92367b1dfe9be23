/**
 * The entity API: base classes for entities and workflows, their requests, references to them, and a test kit.
 *
 * <p>An entity is an object that is addressed by its type and id, runs on exactly one node of the cluster, and handles
 * one request at a time. To write one, extend {@link dev.muster.sharding.EventSourcedEntity},
 * {@link dev.muster.sharding.DurableEntity}, {@link dev.muster.sharding.Entity} or
 * {@link dev.muster.sharding.Workflow}. Send it requests through an {@link dev.muster.sharding.EntityRef}, and test it
 * with {@link dev.muster.sharding.EntityKit}.
 */
@NullMarked
package dev.muster.sharding;

import org.jspecify.annotations.NullMarked;
