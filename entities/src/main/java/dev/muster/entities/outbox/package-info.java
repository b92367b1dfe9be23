/** The entity feature that sends outbox messages, fires reminders, and lets an operator repair both. */
@Internal
@NullMarked
package dev.muster.entities.outbox;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
