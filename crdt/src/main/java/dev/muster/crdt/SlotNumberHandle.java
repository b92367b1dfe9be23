package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.util.function.LongConsumer;

/** Default implementations shared by the handles of all counter types. */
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
