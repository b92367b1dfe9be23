package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.upgrade.WorkContent.Notebook;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowAction;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WorkflowStep;

/** The marks of a step and a branch that ran with an {@code undo}, which the reader lacks. Added by bd94942b2. */
final class UndoContent implements StoreContent {
    private final boolean hasAllUndos;
    private final StoreDatabase database;

    UndoContent(boolean hasAllUndos, StoreDatabase database) {
        this.hasAllUndos = hasAllUndos;
        this.database = database;
    }

    /** Writes each step to the notebook that the plan names. */
    static final class Order extends Workflow<Order, String> {
        record Confirm() implements Request<Order, Void> {}

        Order(boolean hasAllUndos) {
            step("reserve", plan -> write(plan, "reserve")).undo(plan -> write(plan, "release"));
            WorkflowStep<String, Integer> card = branch("card", plan -> write(plan, "charge"));
            parallel("pay", hasAllUndos ? card.undo(plan -> nothing()) : card, branch("fee", plan -> nothing()));
            WorkflowStep<String, Integer> ship = step("ship", plan -> write(plan, "ship"));
            if (hasAllUndos) {
                ship.undo(plan -> nothing());
            }
            waitFor("confirmation", Confirm.class);
        }

        private WorkflowAction<Integer> write(String notebook, String line) {
            return ask(Notebook.class, notebook, new Notebook.Write(line, false));
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(Order.class, () -> new Order(hasAllUndos));
    }

    @Override
    public void write(Node node) {
        ask(node, Order.class, "main", Order.start("order"));
        awaitStatus(node, WorkflowStatus.Phase.WAITING, "confirmation");
    }

    @Override
    public void cleanUp() {
        assertThat(StoreDatabase.payloadsOf("Order|main", database.states()))
                .contains("\0undo ship\0", "\0undo pay\0card");
    }

    static void awaitStatus(Node node, WorkflowStatus.Phase phase, String step) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(ask(node, Order.class, "main", Order.status()))
                        .extracting(WorkflowStatus::phase, WorkflowStatus::step)
                        .containsExactly(phase, step));
    }
}
