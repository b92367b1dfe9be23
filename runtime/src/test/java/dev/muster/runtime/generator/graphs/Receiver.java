package dev.muster.runtime.generator.graphs;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;

/** The entity that generated steps and compensations ask. It stores each request, and detects no duplicates itself. */
final class Receiver extends DurableEntity<Receiver, Receiver.Latest> {
    /**
     * Performs an operation or compensates it.
     *
     * @param originalKey empty unless it is a compensation
     */
    public record Perform(String operation, String originalKey) implements Request<Receiver, String> {}

    public record Latest(int count, String operation, String originalKey) {}

    Receiver(Ledger ledger) {
        super(new Latest(0, "", ""));
        on(Perform.class, perform -> {
            Operation operation = ledger.findOperation(perform.operation());
            if (perform.originalKey().isEmpty()) {
                ledger.onArrival(operation);
                if (operation.isRefused) {
                    operation.isAnswered = true;
                    return reject("planned refusal");
                }
            } else if (!ledger.isRepaired()
                    && ledger.dice("rejection " + operation.id).chance(0.1 * Ledger.scaleFor(operation.step))) {
                ledger.count(GraphPath.COMPENSATION_REJECTED);
                return reject("planned refusal");
            }
            return save(new Latest(state().count() + 1, perform.operation(), perform.originalKey()))
                    .thenReply(saved -> perform.operation());
        });
    }
}
