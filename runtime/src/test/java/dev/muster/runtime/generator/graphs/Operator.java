package dev.muster.runtime.generator.graphs;

import dev.muster.entities.outbox.RepairCommand;
import dev.muster.entities.shard.OverdueWork;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.Graph.Shape;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Root;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/** Sends the requests with which an operator repairs a workflow, and records those that may have been accepted. */
@SuppressWarnings("FutureReturnValueIgnored") // Any request may be rejected or lost; the ledger sees what happens.
record Operator(ApplicationKit app, SimulatedCluster cluster, Ledger ledger, Dice dice) {
    void interfere(Run run) {
        String step = run.progress().step();
        String path = dice.chance(0.4) ? step : dice.pick(run.activities()).step();
        Release release = run.graph.find(Release.FIRST, step) == null ? Release.NEXT : Release.FIRST;
        Step declared = run.graph.find(release, step);
        int choice = dice.between(0, 6);
        if (choice == 0) {
            retry(run);
        } else if (choice <= 2) {
            undo(run);
        } else if (choice == 3) {
            repair(
                    run,
                    new Run.Repair(false, path, null),
                    Workflow.undoAssumingNoEffect(path, "planned"),
                    GraphPath.OPERATOR_ASSUMED_NO_EFFECT);
        } else if (declared.shape == Shape.COUNTER) {
            retry(run); // The ledger relies on the counters.
        } else if (choice == 4 && run.graph.change() != Change.REORDER) {
            run.releases.add(release);
            String target = dice.pick(
                    !declared.detours.isEmpty() && dice.chance(0.6)
                            ? List.copyOf(declared.detours.values())
                            : run.graph.targetsAfterSuccess(release, declared));
            repair(
                    run,
                    new Run.Repair(true, step, target),
                    Workflow.skip(step, target),
                    GraphPath.OPERATOR_NAMED_TARGET);
        } else {
            repair(
                    run,
                    new Run.Repair(true, path, null),
                    Workflow.skip(path),
                    path.equals(step) ? GraphPath.OPERATOR_SKIPPED_STEP : GraphPath.OPERATOR_SKIPPED_BRANCH);
        }
    }

    /** Skips a step to the counter that leads back to it, which a random repair rarely does. */
    void skipToRetry(Run run) {
        List<Step> steps = run.graph.steps();
        Step step = run.graph.find(Release.FIRST, run.progress().step());
        String counter = step == null || !step.isRetriedByDetour ? null : steps.get(steps.indexOf(step) - 1).name;
        if (counter != null
                && step.detours.containsValue(counter)
                && run.graph.change() != Change.REORDER
                && dice.chance(0.3)) {
            repair(
                    run,
                    new Run.Repair(true, step.name, counter),
                    Workflow.skip(step.name, counter),
                    GraphPath.OPERATOR_NAMED_TARGET);
        }
    }

    void skip(Run run) {
        String step = run.progress().step();
        repair(run, new Run.Repair(true, step, null), Workflow.skip(step), GraphPath.OPERATOR_SKIPPED_STEP);
    }

    private void undo(Run run) {
        run.isUndoRequested = true;
        repair(run, new Run.Repair(false, "", null), Workflow.undo("planned"), GraphPath.OPERATOR_UNDID);
    }

    void retry(Run run) {
        send(run, Workflow.retry()).thenRun(() -> ledger.count(GraphPath.OPERATOR_RETRIED));
    }

    /** Names the step that the first release would have run next, so this excuses nothing. */
    void nameNextStep(Run run) {
        if (run.graph.changesExitOfLoop()) {
            undo(run); // Neither release has a path that continues this run.
            return;
        }
        List<Step> steps = run.graph.steps();
        String current = run.progress().step();
        String target = Graph.successorOf(steps, run.graph.find(Release.FIRST, current));
        if (run.graph.change() == Change.REORDER) {
            Step first = steps.get(run.graph.changedIndex());
            Step second = steps.get(run.graph.changedIndex() + 1);
            String other = current.equals(first.name) ? second.name : first.name;
            target = run.progress().trouble().contains("would miss") ? other : Graph.successorOf(steps, second);
        }
        send(run, Workflow.skip(current, target));
    }

    /** Tries to discard each overdue message and reminder of a workflow, none of which it can do without. */
    void discardOverdueWork() {
        cluster.runningNodes().forEach(node -> {
            OverdueWork overdue = node.overdueWork();
            overdue.list(Duration.ZERO, app.now().toEpochMilli()).stream()
                    .sorted(Comparator.comparing(item -> item.entity() + item.key()))
                    .forEach(item -> {
                        overdue.submit(item.entity(), item.key(), RepairCommand.Action.REMOVE);
                        ledger.count(GraphPath.OPERATOR_TRIED_TO_DISCARD);
                    });
        });
    }

    private void repair(Run run, Run.Repair repair, Request<Root, WorkflowStatus> request, GraphPath path) {
        repair.firstPass = run.plan().pass();
        run.repairs.add(repair);
        send(run, request).whenComplete((status, failure) -> {
            if (failure == null) {
                ledger.count(path);
                repair.lastPass = run.plan().pass();
            }
            if ((failure instanceof CompletionException ? failure.getCause() : failure) instanceof RequestRejected) {
                run.repairs.remove(repair);
            }
        });
    }

    private CompletionStage<WorkflowStatus> send(Run run, Request<Root, WorkflowStatus> request) {
        return app.entity(GraphWorkflow.typeOf(run.level), run.id).ask(request);
    }
}
