package dev.muster.runtime.generator.limits;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;

/** Receives the outbox message with which a purchase ends. */
final class Sales extends DurableEntity<Sales, Integer> {
    record Add() implements Request<Sales, Void> {}

    Sales() {
        super(0);
        on(Add.class, add -> save(state() + 1).thenDone());
    }
}
