package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.lifecycle.Input;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.SettlementQueryKey;
import dev.muster.sharding.foundation.request.WatchKey;

/** Assigns each message of a mailbox to its class of {@link Input}. */
final class Inputs {
    private Inputs() {}

    static Input classOf(Object message) {
        if (message instanceof RequestDelivery delivery) {
            if (delivery.key() instanceof WatchKey) {
                return Input.Poll.POLL;
            }
            return delivery.key() instanceof SettlementQueryKey ? Input.Request.SETTLEMENT_QUERY : Input.Request.CALL;
        } else if (message instanceof Input input) {
            return input;
        } else if (message instanceof RepairCommand) {
            return Input.Request.REPAIR;
        } else if (message instanceof Piped) {
            return Input.OwnWork.PIPE_RESULT;
        }
        return message instanceof Watchers.Command ? Input.Poll.REFRESH : Input.OwnWork.CONTINUATION;
    }
}
