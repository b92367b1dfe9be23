package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.util.function.LongConsumer;

/** The read operations that all replicated counters share. Thread safe. */
public interface ReplicatedNumber extends Replicated<Long> {
    /** Returns the value in this node's copy, including this node's own writes. Wait-free. */
    long value();

    /**
     * Calls the listener with the current value and again after each change. Changes made during a call are coalesced
     * into one further call. Calls are serial and run on Pekko's blocking dispatcher, so the listener may block. If it
     * throws, the exception is logged and the subscription continues.
     */
    Subscription subscribe(LongConsumer listener);
}
