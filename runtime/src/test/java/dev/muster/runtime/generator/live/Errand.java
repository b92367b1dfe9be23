package dev.muster.runtime.generator.live;

import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A workflow that writes to the watched entities through its outbox. The later release has one more step. */
final class Errand extends Workflow<Errand, Errand.Plan> {
    record Plan(String target, int stamp, int pauseSeconds) {}

    Errand(boolean isLaterRelease) {
        step("ledger", plan -> ask(Ledger.class, plan.target(), new Ledger.Write(plan.stamp(), 1, "")));
        step("pause", plan -> pause(Duration.ofSeconds(plan.pauseSeconds())));
        step("call", plan -> call(key -> CompletableFuture.completedFuture(true)));
        step("cell", plan -> ask(Cell.class, plan.target(), new Cell.Write(plan.stamp())));
        if (isLaterRelease) {
            step("added", plan -> pause(Duration.ofSeconds(1)));
        }
    }
}
