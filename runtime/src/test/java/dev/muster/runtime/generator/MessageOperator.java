package dev.muster.runtime.generator;

import dev.muster.entities.entity.OverdueItem;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.outbox.RepairCommand;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Retries and discards overdue messages and reminders, as {@code muster ctl messages} does. */
final class MessageOperator {
    private final Model model;
    private final ActionGenerator random;

    MessageOperator(Model model, ActionGenerator random) {
        this.model = model;
        this.random = random;
    }

    /** Repairs one overdue item on each node that has any. */
    void repairSome() {
        for (SimulatedNode node : List.copyOf(model.cluster().runningNodes())) {
            List<OverdueItem> items = listOverdue(node);
            if (node.isRunning() && !items.isEmpty()) {
                repair(node, random.pick(items));
            }
        }
    }

    private List<OverdueItem> listOverdue(SimulatedNode node) {
        return node.overdueWork().list(Duration.ZERO, model.now().toEpochMilli()).stream()
                .sorted(Comparator.comparing(OverdueItem::entity).thenComparing(OverdueItem::key))
                .toList();
    }

    private void repair(SimulatedNode node, OverdueItem item) {
        Input input = findInput(node, item);
        repair(
                node,
                item,
                input,
                input == null ? RepairCommand.Action.RETRY : random.pick(List.of(RepairCommand.Action.values())));
    }

    private void repair(SimulatedNode node, OverdueItem item, @Nullable Input input, RepairCommand.Action action) {
        if (action == RepairCommand.Action.RETRY) {
            model.countIf(submit(node, item, action) == RepairCommand.Status.DONE, RarePath.OVERDUE_ITEM_RETRIED);
        } else if (input.isRepeating && action == RepairCommand.Action.DISCARD) {
            submit(node, item, action); // The later occurrences must still fire.
        } else {
            boolean wasDiscarded = input.mayBeDiscarded;
            input.mayBeDiscarded = true;
            RepairCommand.Status status = submit(node, item, action);
            input.mayBeDiscarded = wasDiscarded || status != RepairCommand.Status.NOT_DONE;
            input.isDiscarded |= status == RepairCommand.Status.DONE;
            model.countIf(
                    input.isDiscarded,
                    item.reminderName() == null ? RarePath.MESSAGE_DISCARDED : RarePath.REMINDER_DISCARDED);
        }
    }

    private RepairCommand.Status submit(SimulatedNode node, OverdueItem item, RepairCommand.Action action) {
        model.cluster().trace().addNote("operator", () -> action + " " + item);
        RepairCommand command =
                node.overdueWork().submit(item.entity(), item.key(), action).orElseThrow();
        model.cluster().scheduler().advance(Duration.ofSeconds(1));
        return command.await(Duration.ZERO).status();
    }

    private @Nullable Input findInput(SimulatedNode node, OverdueItem item) {
        for (EntityModel entity : model.entities()) {
            if (item.entity().equals(new EntityName(node.typeNameOf(entity.address.type()), entity.address.id()))) {
                return item.reminderName() == null
                        ? entity.sentByNumber.get(item.number())
                        : entity.reminders.get(item.reminderName());
            }
        }
        return null;
    }
}
