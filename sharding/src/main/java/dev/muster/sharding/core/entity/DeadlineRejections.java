package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.DeferredReplyQueue;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.pekko.actor.Cancellable;

/**
 * Calls {@link DeferredReplyQueue#rejectCallersAtDeadline} on time. The entity's own timers cannot do that, because they
 * are held while an erased entity is dormant. Not thread safe: the instance owns it.
 */
final class DeadlineRejections {
    private final EntityMailbox mailbox;
    private final Map<DeferredReplyQueue, Cancellable> timers = new LinkedHashMap<>();

    DeadlineRejections(EntityMailbox mailbox) {
        this.mailbox = mailbox;
    }

    /** Checks a queue after a delay, instead of at the time that was set before. */
    void schedule(DeferredReplyQueue queue, Duration delay) {
        Cancellable replaced =
                timers.put(queue, mailbox.tellAfter(delay, new ParkedRequests.LateReply(() -> check(queue))));
        if (replaced != null) {
            replaced.cancel();
        }
    }

    private void check(DeferredReplyQueue queue) {
        Duration delay = timers.containsKey(queue) ? queue.rejectCallersAtDeadline() : null;
        if (delay != null) {
            schedule(queue, delay);
        }
    }

    void close() {
        timers.values().forEach(Cancellable::cancel);
        timers.clear();
    }
}
