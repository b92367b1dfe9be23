package dev.muster.workflows.limit;

import dev.muster.entities.behavior.CallLimits;
import dev.muster.sharding.Wire;

/**
 * A call that needs a permit.
 *
 * @param key the call's idempotency key, which identifies it in the queue
 * @param type the type of its workflow, or of the entity that has stored it
 * @param id the id of that workflow or entity
 * @param tag identifies the step, the branch or the stored call in the request that wakes it
 * @param sinceMillis when this attempt began to wait, which decides the place of a call without an origin
 */
@Wire("RateLimit.Waiter")
public record Waiter(String key, String type, String id, String tag, long sinceMillis) {
    static Waiter of(CallLimits.WaitingCall call) {
        return new Waiter(
                call.key(), call.entity().type(), call.entity().id(), Long.toString(call.number()), call.sinceMillis());
    }

    /** Returns the number of a stored call, or 0 if this stands for all calls of its entity. */
    public long callNumber() {
        return tag.isEmpty() ? 0 : Long.parseLong(tag);
    }

    Waiter since(long millis) {
        return new Waiter(key, type, id, tag, millis);
    }
}
