package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.util.function.LongConsumer;

/** What all handles over the slot of a number do the same way. */
interface SlotNumberHandle extends SlotHandle<Long>, ReplicatedNumber {
    @Override
    default Long currentValue() {
        return value();
    }

    @Override
    default Subscription subscribe(LongConsumer listener) {
        return handleContext().subscribe(slot(), this::value, listener::accept);
    }
}
