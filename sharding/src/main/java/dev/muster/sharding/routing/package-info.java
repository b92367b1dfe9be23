/**
 * Where a shard is, who owns it, and how a message gets there: the sender's and the owner's side of a shard's route, and hand-offs. A hand-off
 * loses, doubles and reorders nothing: the flush behind all messages is the marker of Chandy and Lamport, "Distributed snapshots" (1985).
 */
@NullMarked
package dev.muster.sharding.routing;

import org.jspecify.annotations.NullMarked;
