package dev.muster.sharding.cluster.release;

import dev.muster.entityapi.protocol.TypeProtocol;
import java.util.Collection;
import java.util.Optional;

/**
 * Keeps a workflow's plan from becoming an {@code Optional}, or from ceasing to be one. A plain plan that no step has
 * changed has the same bytes and protocol lines as an optional one that a step has emptied, so the release contract and
 * the protocol file have a mark for the difference. Those of earlier versions of Muster lack it, and refuse nothing.
 */
public final class PlanOptionality {
    private PlanOptionality() {}

    /** Returns the contract line that states whether a workflow's plan is optional; empty for any other type. */
    public static Optional<String> markOf(TypeProtocol protocol) {
        return Optional.ofNullable(protocol.process())
                .map(process -> markOf(protocol.name(), process.hasOptionalPlan()));
    }

    private static String markOf(String typeName, boolean isOptional) {
        return "/// " + typeName + (isOptional ? " has an optional plan" : " has a required plan");
    }

    /** Returns a message if the recorded lines have the opposite mark for a type. */
    static Optional<String> findChange(Collection<String> recorded, TypeProtocol protocol) {
        return Optional.ofNullable(protocol.process())
                .filter(process -> recorded.contains(markOf(protocol.name(), !process.hasOptionalPlan())))
                .map(process -> protocol.name() + ": its plan is an Optional in only one of the releases, so they would"
                        + " confuse an unchanged plan with an emptied one; keep the plan's type, or add a workflow with"
                        + " another name");
    }
}
