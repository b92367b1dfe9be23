package dev.muster.runtime.generator;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.generator.Action.Outcome;
import dev.muster.runtime.generator.Action.Trouble;
import dev.muster.runtime.generator.Flow.Plan;
import dev.muster.runtime.generator.Input.Channel;
import dev.muster.runtime.generator.WorkflowSpec.Step;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WriteFailed;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Drives one generated application through four phases: random requests under faults, a period without faults in which
 * broken code must not hold up anything else, the repair after which everything must finish, and a restart.
 */
final class Workload {
    private static final Duration MAX_TIME_TO_FINISH = Duration.ofHours(2);

    /** Covers the longest chain of generated delays, and the pauses in which the workload looks for activity. */
    private static final Duration MAX_TIME_WITHOUT_FAULTS = Duration.ofMinutes(15);

    private static final int CROWD_SIZE = 12;

    private final ApplicationKit app;
    private final Model model;
    private final WorkflowModel workflows;
    private final ConsumerModel consumers;
    private final StoreWatcher store;
    private final MessageOperator operator;
    private final ActionGenerator random;
    private final Releases releases;
    private final List<KeyedRequest> keyedRequests = new ArrayList<>();

    /**
     * The two releases of an application.
     *
     * @param keptEvents the number of events that both of them retain
     * @param budget the memory budget of both
     */
    record Releases(Node.Builder first, Node.Builder next, long keptEvents, GeneratedBudget budget) {}

    private record KeyedRequest(Input input, Instant firstTried) {}

    Workload(
            ApplicationKit app,
            Model model,
            WorkflowModel workflows,
            ConsumerModel consumers,
            StoreWatcher store,
            MessageOperator operator,
            ActionGenerator random,
            Releases releases) {
        this.app = app;
        this.model = model;
        this.workflows = workflows;
        this.consumers = consumers;
        this.store = store;
        this.operator = operator;
        this.random = random;
        this.releases = releases;
    }

    void run() {
        sendRandomRequests();
        if (random.has(Feature.BROKEN_CODE)) {
            requireServiceDespiteBrokenCode();
        }
        if (random.has(Feature.MESSAGE_OPERATOR)) {
            operator.repairSome();
        }
        model.repair();
        if (workflows.spec().removedStep() != null) {
            disturb(() -> app.switchTo(releases.first()));
        }
        finishAllWork();
        if (random.isLossless()) {
            model.requireNothingLost(random.has(Feature.SMALL_CAPACITY));
        }
        model.entities().forEach(entity -> store.requireKeptEvents(entity, releases.keptEvents()));
        releases.budget().requireReleased(model.cluster());
        requireRecovery();
        finishAllWork();
        releases.budget().requireReleased(model.cluster());
    }

    private void sendRandomRequests() {
        if (random.has(Feature.RELEASES)) {
            app.nextRelease(releases.next());
        }
        if (random.has(Feature.INJECTED_FAULTS)) {
            app.injectFaults();
        }
        double pauseRate = random.pick(List.of(0.2, 0.5, 0.9));
        for (int left = random.between(3, 16); left > 0; left--) {
            performRandomOperation();
            if (random.chance(pauseRate)) {
                app.advance(random.delay());
            }
            if (random.sometimes(Feature.MESSAGE_OPERATOR, 0.5)) {
                operator.repairSome();
            }
        }
        Step removedStep = workflows.spec().removedStep();
        if (removedStep != null) {
            switchToReleaseWithout(removedStep);
        }
        app.advance(random.delay());
        app.stopFaults();
        model.planRecoveryFailures(0);
    }

    private void disturb(Runnable restart) {
        model.causes().onFault();
        restart.run();
        model.causes().onFault();
    }

    private void switchToReleaseWithout(Step step) {
        operateWorkflow(random.workflowId());
        disturb(() -> app.switchTo(releases.next()));
        for (String id : List.copyOf(workflows.ids())) {
            observe(app.entity(Flow.class, id).ask(Flow.status()), status -> {
                if (status.step().equals(step.name())) {
                    model.count(RarePath.WORKFLOW_AT_REMOVED_STEP);
                    model.require(
                            status.phase() == WorkflowStatus.Phase.STUCK,
                            "A workflow at a removed step must be stuck",
                            id,
                            status);
                }
            });
        }
        app.advance(Duration.ofMinutes(1));
    }

    private void performRandomOperation() {
        if (random.sometimes(Feature.GROUP_COMMIT, 0.3)) {
            sendBurst();
        } else if (random.sometimes(Feature.RESTARTS, 0.1)) {
            disturb(app::restart);
        } else if (random.sometimes(Feature.RELEASES, 0.05)) {
            disturb(() -> app.switchTo(releases.next()));
        } else if (random.sometimes(Feature.FAILING_RECOVERY, 0.15)) {
            model.planRecoveryFailures(random.between(1, 3));
        } else if (random.sometimes(Feature.FULL_INBOX, 0.12) || random.sometimes(Feature.GROUP_COMMIT, 0.05)) {
            sendFromCrowd();
        } else if (random.sometimes(Feature.WORKFLOWS, 0.45)) {
            operateWorkflow(random.workflowId());
        } else {
            sendRequest(random::address);
        }
    }

    /** Sends so many requests to one entity that they queue behind the first write. */
    private void sendBurst() {
        Address target = random.address();
        for (int left = random.between(4, 9); left > 0; left--) {
            sendRequest(() -> target);
        }
    }

    private void sendRequest(Supplier<Address> target) {
        if (random.sometimes(Feature.ONCE, 0.25) && !keyedRequests.isEmpty()) {
            askOnce(random.pick(keyedRequests));
        } else if (random.sometimes(Feature.ONCE, 0.5)) {
            Input input = model.newInput(Channel.ONCE, target.get(), random.action(), null);
            keyedRequests.add(new KeyedRequest(input, app.now()));
            askOnce(keyedRequests.get(keyedRequests.size() - 1));
        } else if (random.sometimes(Feature.TELLS, 0.3)) {
            tell(newOrderedInput(Channel.TELL, target.get(), random.action()));
        } else {
            ask(newOrderedInput(Channel.ASK, target.get(), random.action()));
        }
    }

    /** Makes more entities send to one receiver than a small inbox has room for. Their messages can form a group. */
    private void sendFromCrowd() {
        FollowUp send = new FollowUp.Send(random.address(), Action.WRITE, null, false);
        Action action = new Action(Outcome.WRITE, 1, List.of(send), Trouble.NONE);
        for (int index = 0; index < CROWD_SIZE; index++) {
            ask(newOrderedInput(Channel.ASK, new Address(false, "crowd" + index), action));
        }
    }

    private Input newOrderedInput(Channel channel, Address target, Action action) {
        Input input = model.newInput(channel, target, action, null);
        input.orderedWith = model.cluster().testNode();
        return input;
    }

    private void tell(Input input) {
        try {
            if (input.target.isEventSourced()) {
                app.entity(Journaled.class, input.target.id())
                        .withContext(input.context())
                        .tell(Journaled.run(input));
            } else {
                app.entity(Stateful.class, input.target.id())
                        .withContext(input.context())
                        .tell(Stateful.run(input));
            }
        } catch (Overloaded overloaded) {
            onRefusal(input, overloaded);
        }
    }

    private CompletionStage<Integer> send(Input input) {
        return input.target.isEventSourced()
                ? app.entity(Journaled.class, input.target.id())
                        .withContext(input.context())
                        .ask(Journaled.run(input))
                : app.entity(Stateful.class, input.target.id())
                        .withContext(input.context())
                        .ask(Stateful.run(input));
    }

    private void ask(Input input) {
        observe(send(input), reply -> onReply(input, reply), failure -> onFailure(input, failure));
    }

    private boolean isOlderThanShortRetention(Input input) {
        Instant cutoff = app.now().minus(Duration.ofMinutes(1));
        return keyedRequests.stream()
                .anyMatch(request ->
                        request.input().equals(input) && request.firstTried().isBefore(cutoff));
    }

    private void askOnce(KeyedRequest request) {
        Input input = request.input();
        String key = "key" + input.number;
        String id = input.target.id();
        int generation = model.entity(input.target).generation;
        Instant sent = app.now();
        input.calls++;
        CompletionStage<Integer> result = input.target.isEventSourced()
                ? app.entity(Journaled.class, id)
                        .withContext(input.context())
                        .once(key, request.firstTried())
                        .ask(Journaled.run(input))
                : app.entity(Stateful.class, id)
                        .withContext(input.context())
                        .once(key, request.firstTried())
                        .ask(Stateful.run(input));
        observe(
                result,
                reply -> {
                    onReply(input, reply);

                    Attempt attempt = model.attempt(reply);
                    model.countIf(attempt.time.isBefore(sent), RarePath.STORED_REPLY_RETURNED);
                    model.require(
                            attempt.generation >= generation || attempt.outcome == Outcome.ERASE,
                            "An erased reply must not return",
                            attempt);
                },
                failure -> onFailure(input, failure));
    }

    private void onReply(Input input, int reply) {
        model.onReply(input, reply);
        if (input.erases()) {
            store.requireNoErasedSnapshot(model.entity(input.target));
        }
    }

    private void onFailure(Input input, Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof RequestRejected) {
            model.onRejection(input, message);
        } else if (failure instanceof NotOwner || failure instanceof Overloaded) {
            model.countIf(message.contains("its outbox has"), RarePath.ASK_BLOCKED_BY_FULL_OUTBOX);
            if (input.channel == Channel.ASK) {
                onRefusal(input, failure);
            }
        } else if (failure instanceof RequestForgotten && model.wasErasedSinceAttempt(input)) {
            model.count(RarePath.ONCE_REFUSED_AFTER_ERASURE);
        } else if (failure instanceof RequestForgotten) {
            model.count(RarePath.REQUEST_FORGOTTEN);
            model.require(
                    model.mayHaveLostReply(input)
                            || ((random.has(Feature.SHORT_REPLY_RETENTION) || random.has(Feature.FULL_OUTBOX))
                                    && isOlderThanShortRetention(input)),
                    "A recent key must not be forgotten",
                    input);
        } else if (failure instanceof AskTimeout) {
            model.count(RarePath.ASK_TIMED_OUT);
            input.hasTimedOutBehindSlowHandler = model.hasBlockedRecently();
        } else if (failure instanceof WriteFailed) {
            model.count(RarePath.WRITE_FAILED);
            model.countIf(input.attempts.stream().anyMatch(Attempt::isGrouped), RarePath.GROUP_WRITE_FAILED);
            model.require(model.causes().hasFaultSince(Instant.EPOCH), "A write must not fail without a fault", input);
        } else {
            model.require(failure instanceof EntityFailed, "An ask must fail in a documented way", input, failure);
        }
    }

    private void onRefusal(Input input, Throwable failure) {
        boolean isLate = failure instanceof Overloaded
                && String.valueOf(failure.getMessage()).contains("is overloaded, and")
                && model.hasBlockedRecently();
        input.isShed = isLate || releases.budget().explains(failure);
        model.onRefusal(input, failure);
    }

    private void operateWorkflow(String id) {
        EntityRef<Flow> flow = app.entity(Flow.class, id);
        WorkflowRun current = workflows.storedRun(id);
        if (current == null || random.chance(0.2)) {
            Plan plan = workflows.newPlan(id, null);
            WorkflowRun run = workflows.runOf(plan);
            observe(
                    flow.ask(Flow.start(plan)),
                    status -> model.require(
                            run.progress.phase() != SagaPhase.NEW, "An acknowledged start must have committed", run));
            app.advance(Duration.ofMillis(random.between(0, 60)));
        } else if (workflows.spec().hasSignal() && random.chance(0.5)) {
            signal(current);
        } else if (random.sometimes(Feature.WORKFLOW_OPERATOR, 0.35)) {
            workflows.onUndoRequested(id);
            observe(flow.ask(Flow.undo("planned")), status -> {});
        } else if (random.sometimes(Feature.WORKFLOW_OPERATOR, 0.4)) {
            observe(flow.ask(Flow.retry()), status -> {});
        } else if (random.sometimes(Feature.WORKFLOW_OPERATOR, 0.7) && !current.progress.isFinished()) {
            workflows.onSkipRequested(id);
            observe(
                    flow.ask(Flow.skip(current.progress.step())),
                    status -> model.count(RarePath.WORKFLOW_STEP_SKIPPED));
        } else if (random.sometimes(Feature.ERASURE, 0.6)) {
            observe(flow.ask(Flow.forget()), done -> {});
        } else {
            observe(flow.ask(Flow.end()), status -> model.require(status.isOver(), "end() must wait for the end", id));
        }
    }

    private void signal(WorkflowRun run) {
        run.signalsSent++;
        observe(
                app.entity(Flow.class, run.id).ask(new WorkflowSpec.Signal()),
                done -> {
                    model.count(RarePath.WORKFLOW_SIGNALED);
                    run.isSignalAcknowledged |= run.equals(workflows.storedRun(run.id));
                },
                failure -> model.require(
                        !(failure instanceof RequestRejected) || run.mayRejectSignal() || workflows.wasErased(run.id),
                        "A signal must not be rejected without a cause",
                        run,
                        failure));
    }

    private <T> void observe(CompletionStage<T> result, Consumer<T> onReply) {
        observe(result, onReply, failure -> {});
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback reports its own failure to the model.
    private <T> void observe(CompletionStage<T> result, Consumer<T> onReply, Consumer<Throwable> onFailure) {
        result.whenComplete((reply, failure) -> {
            try {
                if (failure == null) {
                    onReply.accept(reply);
                } else {
                    onFailure.accept(failure instanceof CompletionException ? failure.getCause() : failure);
                }
            } catch (RuntimeException unexpected) {
                model.require(false, "A result must make sense to the model", reply, failure, unexpected);
            }
        });
    }

    private void requireServiceDespiteBrokenCode() {
        for (Instant end = app.now().plus(Model.MAX_STALL); app.now().isBefore(end); ) {
            app.advance(Duration.ofSeconds(20));
        }
        app.advance(Duration.ofSeconds(20));
        model.requireProgress();
        model.countIf(!model.unfinishedInputs().isEmpty(), RarePath.SERVED_DESPITE_BROKEN_CODE);
        model.entities().forEach(entity -> requireRead(entity.address));
        workflows.unfinishedRuns().forEach(this::requireListedIfStuck);
    }

    private void requireListedIfStuck(WorkflowRun run) {
        SagaProgress progress = run.progress;
        String type = model.cluster().testNode().typeContextOf(Flow.class).typeName();
        boolean hasFailedWithoutFaults = run.lastFailure.isAfter(app.now().minus(Model.MAX_STALL))
                && run.lastFailure.isBefore(app.now().minusSeconds(1))
                && run.lastFailureTurn == progress.turn();
        if (progress.isStuck() && hasFailedWithoutFaults) {
            model.require(
                    model.cluster().runningNodes().stream()
                            .anyMatch(node -> node.stuckWorkflows()
                                    .findByType(type, app.now())
                                    .containsKey(run.id)),
                    "A stuck workflow must be listed",
                    run);
        }
    }

    /** Reads an entity. The model compares its state when the handler runs. */
    private void requireRead(Address address) {
        Duration blockedBefore = model.blockedTime();
        try {
            readWithOneRetryIfShed(address);
        } catch (CompletionException failure) {
            model.require(
                    !model.blockedTime().equals(blockedBefore)
                            || model.mayBeBackingOff(address, GeneratedApplication.MAX_RESTART_BACKOFF.multipliedBy(2)),
                    "An entity must answer when there are no faults",
                    address,
                    failure.getCause());
        }
    }

    /** A single message that is being delivered can fill a tiny budget, but must not do so for long. */
    private void readWithOneRetryIfShed(Address address) {
        try {
            read(address);
        } catch (CompletionException failure) {
            if (!releases.budget().explains(failure.getCause())) {
                throw failure;
            }
            app.advance(Duration.ofSeconds(1));
            read(address);
        }
    }

    private void read(Address address) {
        Input input = model.newInput(Channel.ASK, address, Action.READ, null);
        app.await(
                address.isEventSourced()
                        ? app.entity(Journaled.class, address.id())
                                .withContext(input.context())
                                .ask(new Journaled.Read(input.number))
                        : app.entity(Stateful.class, address.id())
                                .withContext(input.context())
                                .ask(new Stateful.Read(input.number)));
    }

    private void finishAllWork() {
        Instant deadline = app.now().plus(random.isLossless() ? MAX_TIME_WITHOUT_FAULTS : MAX_TIME_TO_FINISH);
        do {
            // Timers and pipes are not tracked, because they may be lost. This outlasts each of them.
            Duration pause = Duration.ofSeconds(101);
            int activity;
            do {
                activity = model.attemptCount();
                if (random.has(Feature.WORKFLOWS) && workflows.spec().hasSignal()) {
                    workflows.unfinishedRuns().stream()
                            .filter(run -> !run.isSignalAcknowledged && !run.progress.isFinished())
                            .forEach(this::signal);
                }
                app.advance(pause);
                if (app.now().isAfter(deadline)) {
                    throw new AssertionError("All work must finish: " + model.unfinishedInputs() + " "
                            + workflows.unfinishedRuns() + " " + consumers.unconsumedEvents());
                }
            } while (activity != model.attemptCount() || hasUnfinishedWork());
            app.settle();
        } while (hasUnfinishedWork());
    }

    private boolean hasUnfinishedWork() {
        return !model.unfinishedInputs().isEmpty()
                || !workflows.unfinishedRuns().isEmpty()
                || !consumers.unconsumedEvents().isEmpty();
    }

    /** Checks that a restart brings back exactly what has been committed. */
    private void requireRecovery() {
        model.entities().forEach(store::requireNoErasedSnapshot);
        List<EntityModel> erased = model.entities().stream()
                .filter(entity -> entity.activatedGeneration < entity.generation)
                .toList();
        Instant restarted = app.now();
        disturb(app::restart);
        app.advance(Duration.ofSeconds(30));
        for (EntityModel entity : model.entities()) {
            if (random.has(Feature.REMEMBERED) && !random.has(Feature.SMALL_CAPACITY) && !entity.marks.isEmpty()) {
                model.count(RarePath.REMEMBERED_ENTITY_REACTIVATED);
                model.require(
                        !entity.lastActivation.isBefore(restarted),
                        "A remembered entity must be reactivated",
                        entity.address);
            }
            if (erased.contains(entity)) {
                model.countIf(random.has(Feature.REMEMBERED), RarePath.ERASED_ENTITY_NOT_REACTIVATED);
                model.require(
                        entity.lastActivation.isBefore(restarted),
                        "An erased entity must not be reactivated",
                        entity.address);
            }
            requireRead(entity.address);
        }
        keyedRequests.stream()
                .filter(request -> request.input().action.followUps().isEmpty())
                .forEach(this::askOnce);
        app.settle();
    }
}
