/**
 * Reliable delivery. An entity stores its replies to idempotent requests, its outbox, its inbox and its reminders in
 * the same write as its state. Each shard stores a schedule of the entities that must be activated to fire a reminder
 * or resend a message.
 */
@Internal
@NullMarked
package dev.muster.entities.delivery;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
