package dev.muster.suites;

import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowAction;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** A workflow that can be held at each kind of step. Its steps write to the {@link Notebook} with the same id. */
final class Booking extends Workflow<Booking, Booking.Plan> {
    /** The idempotency keys of the calls made in this JVM, each with the id of its workflow. */
    private static final Map<String, String> CALLS = new ConcurrentHashMap<>();

    /** Where the workflow stays until the {@link Gate} opens or the approval arrives. */
    enum Hold {
        ASK,
        CALL,
        APPROVAL,
        COMPENSATION;

        List<String> linesWhileHeld() {
            return this == ASK || this == COMPENSATION ? List.of("reserve") : List.of("reserve", "confirm");
        }

        List<String> linesAtEnd() {
            return this == COMPENSATION ? List.of("reserve", "release") : List.of("reserve", "confirm", "finish");
        }
    }

    record Plan(String id, Hold hold) {}

    record Approve() implements Request<Booking, Void> {}

    Booking() {
        step("reserve", plan -> write(plan, "reserve")).undo(plan -> gatedWrite(plan, "release"));
        this.<Integer>step("confirm", plan -> switch (plan.hold()) {
            case ASK -> gatedWrite(plan, "confirm");
            case COMPENSATION -> refuse("sold out");
            case CALL, APPROVAL -> write(plan, "confirm");
        });
        this.<Void>step("charge", plan -> plan.hold() == Hold.CALL ? call(key -> charge(plan, key)) : nothing());
        waitFor("approval", Approve.class);
        step("finish", plan -> write(plan, "finish"));
    }

    static Map<String, String> calls() {
        return Map.copyOf(CALLS);
    }

    private static CompletionStage<Void> charge(Plan plan, String key) {
        CALLS.put(key, plan.id());
        return Gate.opened().thenRun(() -> {});
    }

    private WorkflowAction<Integer> write(Plan plan, String line) {
        return ask(Notebook.class, plan.id(), new Notebook.Write(line));
    }

    private WorkflowAction<Integer> gatedWrite(Plan plan, String line) {
        return ask(Notebook.class, plan.id(), new Notebook.GatedWrite(line));
    }
}
