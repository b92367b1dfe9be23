package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.lifecycle.Input;
import dev.muster.entityapi.codec.EncodedValue;

/**
 * Sorts an entity's inputs into the kinds by which writes are throttled and loads take turns. The kind of a request is its
 * class, or its wire name while it is encoded. Any other input has one of these constants.
 */
enum InputCause {
    /** A timer, a reminder or other work of the entity itself, which may run a handler. */
    OWN_WORK,

    /** A command or a result of the store. */
    CONTROL;

    static Object of(QueuedInput input) {
        RequestDelivery delivery = input.request();
        if (delivery != null) {
            return of(delivery);
        }
        Object message = EntityInput.of(input).message();
        return message instanceof FeatureInput || message instanceof Input.OwnWork ? OWN_WORK : CONTROL;
    }

    static Object of(Turn turn) {
        return turn instanceof RequestTurn requested ? of(requested.delivery()) : OWN_WORK;
    }

    private static Object of(RequestDelivery delivery) {
        Object request = delivery.request();
        return request instanceof EncodedValue encoded ? encoded.name() : request.getClass();
    }
}
