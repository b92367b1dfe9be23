package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Action.Outcome;
import dev.muster.runtime.generator.Action.Site;
import dev.muster.runtime.generator.Action.Trouble;
import dev.muster.runtime.generator.Input.Channel;
import dev.muster.runtime.generator.Interpreter.Ledger;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The rules for entities, outbox messages and reminders. Muster contains whatever a handler throws, so a violation is
 * recorded here and thrown after the current step.
 */
final class Model {
    /** How long pending work may go without an attempt when there are no faults. It exceeds every backoff. */
    static final Duration MAX_STALL = Duration.ofSeconds(150);

    private final List<Input> inputs = new ArrayList<>();
    private final List<Attempt> attempts = new ArrayList<>();
    private final Map<Address, EntityModel> entities = new LinkedHashMap<>();
    private final Set<RarePath> reachedPaths = EnumSet.noneOf(RarePath.class);
    private final Set<Feature> features;
    private final Causes causes = new Causes(this);
    private SimulatedCluster cluster;
    private @Nullable String violation;
    private boolean isRepaired;
    private int recoveryFailuresLeft;

    private int activationPipesLeft = 8;
    private boolean isAnyHandlerBlocked;
    private Duration blockedTime = Duration.ZERO;
    private Instant blockedUntil = Instant.MIN;

    Model(Set<Feature> features) {
        this.features = features;
    }

    boolean has(Feature feature) {
        return features.contains(feature);
    }

    Causes causes() {
        return causes;
    }

    boolean takeActivationPipe() {
        return has(Feature.ACTIVATION_PIPES) && !isRepaired && activationPipesLeft-- > 0;
    }

    /** Lets virtual time pass in a handler. The kit has one stack, so only one handler blocks at a time. */
    void blockIfPlanned(Attempt attempt) {
        Duration duration = attempt.input.action.duration();
        if (duration.isZero() || isAnyHandlerBlocked || attempt.input.attempts.size() > 1) {
            return;
        }
        countIf(attempt.isDoomed(), RarePath.SLOW_HANDLER_THREW);
        blockedTime = blockedTime.plus(duration);
        blockedUntil = now().plus(duration);
        CompletableFuture<Boolean> end = cluster.scheduler().newFuture();
        cluster.scheduler().runAfter(duration.toNanos(), () -> end.complete(true));
        isAnyHandlerBlocked = true;
        try {
            end.join();
        } finally {
            isAnyHandlerBlocked = false;
        }
    }

    /** Returns whether a slow handler may have caused an overload that has not ended yet. */
    boolean hasBlockedRecently() {
        return blockedUntil.isAfter(now().minus(Duration.ofMinutes(1)));
    }

    /** Returns for how long all handlers together have blocked. */
    Duration blockedTime() {
        return blockedTime;
    }

    void throwPlannedFailure() {
        if (has(Feature.ERRORS)) {
            throw new NoClassDefFoundError("planned failure");
        }
        throw new PlannedFailure();
    }

    void attach(SimulatedCluster simulation) {
        cluster = simulation;
    }

    SimulatedCluster cluster() {
        return cluster;
    }

    Instant now() {
        return cluster.scheduler().now();
    }

    <T> CompletableFuture<T> completeAfter(Duration delay, T value) {
        CompletableFuture<T> future = new CompletableFuture<>();
        if (delay.isZero()) {
            future.complete(value);
        } else {
            cluster.scheduler().runAfter(delay.toNanos(), () -> future.complete(value));
        }
        return future;
    }

    /** Records a violation of {@code rule} unless it holds. Only the first violation is kept. */
    void require(boolean holds, String rule, Object... subjects) {
        if (!holds && violation == null) {
            violation = rule + ": " + Arrays.toString(subjects);
        }
    }

    void throwIfViolated() {
        if (violation != null) {
            throw new AssertionError(violation);
        }
    }

    void count(RarePath path) {
        reachedPaths.add(path);
    }

    void countIf(boolean isReached, RarePath path) {
        if (isReached) {
            count(path);
        }
    }

    Set<RarePath> reachedPaths() {
        return reachedPaths;
    }

    /** Ends all trouble that would otherwise last forever. */
    void repair() {
        isRepaired = true;
    }

    boolean isRepaired() {
        return isRepaired;
    }

    void planRecoveryFailures(int count) {
        recoveryFailuresLeft = count;
    }

    void failRecoveryIfPlanned() {
        if (recoveryFailuresLeft > 0) {
            recoveryFailuresLeft--;
            count(RarePath.RECOVERY_THREW);
            throwPlannedFailure();
        }
    }

    Input input(int number) {
        return inputs.get(number);
    }

    Attempt attempt(int number) {
        return attempts.get(number);
    }

    EntityModel entity(Address address) {
        return entities.computeIfAbsent(address, EntityModel::new);
    }

    List<EntityModel> entities() {
        return List.copyOf(entities.values());
    }

    int attemptCount() {
        return attempts.size();
    }

    int entityCount() {
        return entities.size();
    }

    Input newInput(Channel channel, Address target, Action action, @Nullable Attempt cause) {
        Input input = new Input(inputs.size(), channel, target, action, cause);
        inputs.add(input);
        entity(target);
        return input;
    }

    Input newMessage(Attempt cause, FollowUp.Send send) {
        EntityModel sender = entity(cause.input.target);
        Input message = newInput(Channel.MESSAGE, send.to(), send.action(), cause);
        message.orderedWith = sender;
        if (send.response() != null) {
            message.response = newInput(Channel.RESPONSE, sender.address, send.response(), cause);
        }
        cause.onCommit.add(() -> {
            countIf(send.to().equals(sender.address), RarePath.MESSAGE_TO_SELF);
            message.due = now();
            sender.sent.computeIfAbsent(send.to(), to -> new ArrayList<>()).add(message);
        });
        return message;
    }

    Input newReminder(Attempt cause, FollowUp.Remind remind) {
        EntityModel entity = entity(cause.input.target);
        Input reminder = newInput(Channel.REMINDER, entity.address, remind.action(), cause);
        reminder.reminderName = remind.name();
        reminder.isRepeating = remind.delay() == null;
        reminder.due = reminder.isRepeating ? nextMinute(cause.time) : cause.time.plus(remind.delay());
        cause.onCommit.add(
                () -> countIf(entity.reminders.put(remind.name(), reminder) != null, RarePath.REMINDER_REPLACED));
        return reminder;
    }

    void cancelReminder(Attempt cause, String name) {
        EntityModel entity = entity(cause.input.target);
        cause.onCommit.add(() -> countIf(entity.reminders.remove(name) != null, RarePath.REMINDER_CANCELED));
    }

    private static Instant nextMinute(Instant time) {
        return time.truncatedTo(ChronoUnit.MINUTES).plusSeconds(60);
    }

    void onActivate(Address address, Ledger state) {
        EntityModel entity = entity(address);
        entity.lastActivation = now();
        entity.activatedGeneration = entity.generation;
        requireCurrent(entity, state);
        if (!address.isEventSourced()) {
            failRecoveryIfPlanned();
        }
    }

    private void requireCurrent(EntityModel entity, Ledger state) {
        require(
                state.attempts().equals(entity.marks),
                "An entity's state must be what it has committed since its last erasure",
                entity.address,
                state,
                entity.marks);
    }

    /** Returns the writes at the end of a state that the same instance may still commit in a group. */
    private List<Attempt> uncommittedWritesIn(EntityModel entity, Ledger state, Object instance) {
        if (!has(Feature.GROUP_COMMIT)) {
            return List.of();
        }
        return state.attempts().stream()
                .skip(entity.marks.size())
                .map(this::attempt)
                .filter(write -> write.instance == instance && !write.isCommitted && !write.isDoomed())
                .toList();
    }

    /** Checks that an input may reach its handler now, and decides what the handler does. */
    Attempt beginAttempt(Address address, Input input, Ledger state, Object instance) {
        EntityModel entity = entity(address);
        require(input.target.equals(address), "An input must reach its own entity", input, address);
        requireContextOf(input);
        List<Attempt> predecessors = uncommittedWritesIn(entity, state, instance);
        requireCurrent(
                entity, new Ledger(state.attempts().subList(0, state.attempts().size() - predecessors.size())));
        requireDeliverable(entity, input);
        require(
                input.startedBy == null
                        || input.startedBy == instance
                        || input.channel == Channel.PIPE
                        || has(Feature.SMALL_CAPACITY),
                "A timer must end with its instance, unless that is evicted",
                input);
        require(!input.isDiscarded || input.channel != Channel.REMINDER, "A discarded reminder must not fire", input);

        Trouble trouble = input.action.trouble();
        Site site = trouble.strikes(input.troubleStrikes, isRepaired) ? trouble.site() : null;
        input.troubleStrikes += site == null ? 0 : 1;
        Attempt attempt = site == Site.REJECTION
                ? new Attempt(attempts.size(), input, Outcome.REJECT, now(), entity.generation, null)
                : new Attempt(attempts.size(), input, input.action.outcome(), now(), entity.generation, site);
        countIf(!input.attempts.isEmpty() && !input.isRepeating, RarePath.ATTEMPT_REPEATED);
        attempt.instance = instance;
        attempt.predecessors = predecessors;
        attempt.marksSeen = state.attempts().size();
        countIf(attempt.isGrouped() && attempt.isDoomed(), RarePath.GROUP_ENDED_BY_THROW);
        countIf(attempt.isGrouped() && attempt.outcome == Outcome.READ, RarePath.GROUP_WITH_READ);
        if (!input.attempts.isEmpty()) {
            Attempt previous = input.attempts.get(input.attempts.size() - 1);
            require(causes.explainRepeat(previous, attempt), "A handler must not run again without a cause", previous);
        }
        attempts.add(attempt);
        input.attempts.add(attempt);
        entity.lastAttempt = attempt;
        cluster.trace().addNote(address.toString(), () -> "runs " + attempt);
        return attempt;
    }

    void requireContextOf(Input input) {
        RequestContext expected = input.context();
        require(
                expected == null || expected.equals(RequestContext.current()),
                "Code must run in the context of the request that has caused it",
                input,
                RequestContext.current());
    }

    private void requireDeliverable(EntityModel entity, Input input) {
        require(!now().isBefore(input.due), "A reminder or timer must not fire early", input, input.due);
        Attempt cause = input.cause;
        if (cause == null) {
            return;
        }
        require(cause.mayBeVisible(), "A handler that did not commit must have no effect", input, cause);
        if (input.channel == Channel.MESSAGE) {
            for (Input earlier : entity(cause.input.target).sent.getOrDefault(entity.address, List.of())) {
                require(
                        earlier.number >= input.number || isMessageFinished(earlier),
                        "A message must not overtake an earlier one",
                        input,
                        earlier);
            }
        } else if (input.channel != Channel.TELL) {
            require(cause.generation == entity.generation, "An input of an erased entity must not return", input);
        }
        if (input.channel == Channel.REMINDER) {
            require(
                    input.equals(entity.reminders.get(input.reminderName)),
                    "A reminder that has fired, or was replaced or canceled, must not fire",
                    input);
        }
    }

    /** A message can also end with the rejection for a lost reply, which a sender without handlers does not see. */
    private boolean isMessageFinished(Input message) {
        return message.mayBeFinished() || mayHaveLostReply(message);
    }

    /** Applies a write that the store contains. */
    void onCommit(Attempt attempt) {
        if (attempt.isCommitted) {
            return;
        }
        Input input = attempt.input;
        EntityModel entity = entity(input.target);
        if (has(Feature.GROUP_COMMIT)) {
            requireValidMember(entity, attempt);
        } else {
            require(attempt.equals(entity.lastAttempt), "A write must commit before the next handler runs", attempt);
        }
        require(!attempt.isDoomed(), "A handler that threw must not commit", attempt);
        require(!input.isRefused, "A refused request must have no effect", attempt);
        requireOnlyOutcome(attempt);
        if (input.orderedWith != null) {
            requireInOrder(entity, input);
        }
        countIf(attempt.outcome == Outcome.WRITE && entity.generation > 0, RarePath.ID_REUSED);

        countIf(input.commits > 0 && input.isRepeating, RarePath.REMINDER_REPEATED);

        attempt.isCommitted = true;
        if (input.isRepeating) {
            input.due = nextMinute(attempt.time);
        } else if (input.channel == Channel.REMINDER) {
            entity.reminders.remove(input.reminderName);
        }
        attempt.onCommit.forEach(Runnable::run);
        if (++input.commits == 1) {
            input.onFirstCommit.run();
        }
    }

    private void requireValidMember(EntityModel entity, Attempt attempt) {
        require(
                entity.lastAttempt != null && attempt.instance == entity.lastAttempt.instance,
                "A write must commit before another instance runs a handler",
                attempt);
        require(
                attempt.hasCommittedPredecessors() && attempt.marksSeen == entity.marks.size(),
                "A write must commit on the state that its handler saw",
                attempt,
                entity.marks);
        if (!attempt.isGrouped()) {
            return;
        }
        if (attempt.outcome == Outcome.ERASE) {
            count(RarePath.GROUP_ENDED_BY_ERASURE);
            return;
        }
        List<FollowUp> followUps = attempt.input.action.followUps();
        count(entity.address.isEventSourced() ? RarePath.GROUP_OF_EVENTS : RarePath.GROUP_OF_STATES);
        countIf(attempt.input.channel == Channel.ONCE, RarePath.GROUP_WITH_KEY);
        countIf(attempt.input.channel == Channel.MESSAGE, RarePath.GROUP_WITH_RECEIVED_MESSAGE);
        countIf(followUps.stream().anyMatch(FollowUp.Send.class::isInstance), RarePath.GROUP_WITH_SENT_MESSAGE);
        countIf(followUps.stream().anyMatch(FollowUp.Remind.class::isInstance), RarePath.GROUP_WITH_REMINDER);
        countIf(entity.address.isEventSourced() && has(Feature.FREQUENT_SNAPSHOTS), RarePath.GROUP_WITH_SNAPSHOT);
    }

    private void requireInOrder(EntityModel entity, Input input) {
        Input previous = entity.lastCommittedInput.getOrDefault(input.orderedWith, input);
        require(previous.number <= input.number, "Inputs must take effect in order", input, previous);
        entity.lastCommittedInput.put(input.orderedWith, input);
    }

    /** Checks that no other attempt of the input has taken effect or has been answered. */
    private void requireOnlyOutcome(Attempt attempt) {
        Input input = attempt.input;
        Attempt earlier = Objects.requireNonNullElse(input.finalAttempt, attempt);
        require(earlier.equals(attempt), "An input must have only one outcome", attempt, earlier);
        input.finalAttempt = input.isRepeating ? null : attempt;
    }

    /** Applies an erasure that the store contains. */
    void onErased(EntityModel entity) {
        Attempt attempt = entity.lastAttempt;
        if (attempt == null || attempt.outcome != Outcome.ERASE || attempt.isCommitted) {
            require(false, "Only a handler's forget() may erase an entity", entity.address, attempt);
            return;
        }
        onCommit(attempt);
        entity.generation++;

        attempts.stream()
                .filter(parked -> parked.instance == attempt.instance && parked.isDeferred)
                .forEach(parked ->
                        parked.input.mayBeDiscarded |= parked.input.channel == Channel.MESSAGE && !parked.isAnswered);
        entity.marks.clear();
        entity.reminders.clear();
        count(
                switch (attempt.input.channel) {
                    case ASK, TELL, ONCE -> RarePath.ERASED_BY_CALLER;
                    case MESSAGE, STEP, CONSUMER -> RarePath.ERASED_BY_MESSAGE;
                    case RESPONSE -> RarePath.ERASED_BY_RESPONSE_HANDLER;
                    case REMINDER -> RarePath.ERASED_BY_REMINDER;
                    case TIMER, PIPE -> RarePath.ERASED_BY_TIMER_OR_PIPE;
                });
    }

    void onThenRun(Attempt attempt) {
        require(attempt.isCommitted, "thenRun must run after the commit", attempt);
        require(!attempt.hasRunAfterCommit, "thenRun must run at most once", attempt);
        attempt.hasRunAfterCommit = true;
    }

    /** Checks the reply that a caller or a sender has received. */
    void onReply(Input input, int reply) {
        Attempt attempt = attempt(reply);
        require(!attempt.isDeferred || attempt.isAnswered, "A deferred reply must wait for its handler", attempt);
        countIf(attempt.isDeferred, RarePath.DEFERRED_REPLY);
        countIf(attempt.isDeferred && now().isAfter(attempt.time.plusSeconds(7)), RarePath.DEFERRED_BEYOND_RESEND);
        require(attempt.input.equals(input), "A reply must belong to its request", input, attempt);
        require(
                attempt.mayBeVisible(),
                "A reply must wait for the commit of all that its handler saw and wrote",
                attempt);
        requireOnlyOutcome(attempt);
    }

    /** Checks the rejection that a caller or a sender has received. */
    void onRejection(Input input, String reason) {
        if (reason.startsWith(Interpreter.REJECTION_PREFIX)) {
            Attempt attempt = attempt(Integer.parseInt(reason.substring(Interpreter.REJECTION_PREFIX.length())));
            require(attempt.input.equals(input), "A rejection must belong to its request", input, attempt);
            require(
                    attempt.hasCommittedPredecessors(),
                    "A rejection must wait for the commit of all that its handler saw",
                    attempt);
            requireOnlyOutcome(attempt);
        } else if (reason.contains("deferred reply was lost")) {
            require(mayHaveLostReply(input), "Only a deferred reply may be lost", input);
        } else if (reason.equals("discarded by an operator")) {
            require(input.mayBeDiscarded, "Only an operator may discard a message", input);
        } else {
            require(false, "Muster must not reject this", input, reason);
        }
    }

    /** A request that has started a pipe loses its deferred reply with its instance. */
    boolean mayHaveLostReply(Input input) {
        return input.attempts.stream()
                .anyMatch(attempt -> attempt.isDeferred && attempt.isAwaitingPipe && causes.mayHaveLeftMemory(attempt));
    }

    /** An erasure leaves only the mark of a key. */
    boolean wasErasedSinceAttempt(Input input) {
        return input.attempts.stream().anyMatch(attempt -> attempt.generation < entity(input.target).generation);
    }

    /** Records a failure which promises that the request has had no effect and never will. */
    void onRefusal(Input input, Throwable failure) {
        require(input.commits == 0, "A refused request must have no effect", input, failure);
        input.isRefused = true;
    }

    /** Checks that all pending messages and reminders are still being attempted, whatever else keeps failing. */
    void requireProgress() {
        Instant limit = now().minus(MAX_STALL);
        for (EntityModel entity : entities.values()) {
            for (Input reminder : entity.reminders.values()) {
                require(
                        reminder.mayBeFinished()
                                || reminder.lastAttemptOr(reminder.due).isAfter(limit),
                        "A due reminder must keep firing",
                        reminder);
            }
            entity.sent.values().forEach(queue -> requireProgress(queue, limit));
        }
    }

    private void requireProgress(List<Input> queue, Instant limit) {
        Instant lastActivity = Instant.MIN;
        for (Input message : queue) {
            Input response = message.response;
            lastActivity =
                    message.lastAttemptOr(response == null ? lastActivity : response.lastAttemptOr(lastActivity));
            if (!isMessageFinished(message)) {
                require(
                        lastActivity.isAfter(limit) || message.due.isAfter(limit),
                        "A pending message must keep being delivered",
                        message);
                return;
            }
        }
    }

    /** Returns the messages, responses and reminders that must still take effect. */
    List<Input> unfinishedInputs() {
        List<Input> unfinished = new ArrayList<>();
        for (EntityModel entity : entities.values()) {
            entity.reminders.values().stream()
                    .filter(reminder -> reminder.isRepeating ? !reminder.mayBeDiscarded : !reminder.mayBeFinished())
                    .forEach(unfinished::add);
            for (List<Input> queue : entity.sent.values()) {
                for (Input message : queue) {
                    if (!isMessageFinished(message)) {
                        unfinished.add(message);
                    } else if (message.response != null && !isResponseFinished(entity, message, message.response)) {
                        unfinished.add(message.response);
                    }
                }
            }
        }
        return unfinished;
    }

    /** No handler gets the response to a message of an erased entity. */
    private boolean isResponseFinished(EntityModel sender, Input message, Input response) {
        return response.mayBeFinished()
                || message.mayBeDiscarded
                || mayHaveLostReply(message)
                || Objects.requireNonNull(message.cause).generation < sender.generation;
    }

    /** Checks that every ask, tell, timer and pipe has arrived, unless an erasure or an eviction has canceled it. */
    void requireNothingLost(boolean mayEvict) {
        count(RarePath.NOTHING_LOST_WITHOUT_FAULTS);
        for (Input input : inputs) {
            Attempt cause = input.cause;
            boolean wasSent = cause == null || cause.isCommitted || !cause.changesState();
            boolean wasErased = (cause == null ? 0 : cause.generation) < entity(input.target).generation;
            boolean mustArrive = switch (input.channel) {
                case ASK, TELL -> wasSent && !input.isShed && !mayHaveExpired(input) && !mayBeDroppedAsLate(input);
                case PIPE -> wasSent && !wasErased;
                case TIMER -> wasSent && !wasErased && !mayEvict;
                default -> false;
            };
            require(
                    !mustArrive
                            || input.mayBeFinished()
                            || input.attempts.stream().anyMatch(attempt -> attempt.isDeferred),
                    "Nothing may be lost when nothing fails",
                    input);
        }
    }

    /** A type counts as overloaded once eight asks have expired in its queues, and then drops the expired ones. */
    private boolean mayBeDroppedAsLate(Input input) {
        return input.hasTimedOutBehindSlowHandler
                && inputs.stream()
                                .filter(other -> other.hasTimedOutBehindSlowHandler)
                                .count()
                        > 8;
    }

    /** A request expires if it is queued behind a write that waits for a slow receiver. */
    private boolean mayHaveExpired(Input input) {
        return (!blockedTime.isZero() || attempts.stream().anyMatch(attempt -> attempt.isDeferred))
                && attempts.stream()
                        .anyMatch(attempt -> attempt.input.target.equals(input.target)
                                && attempt.changesState()
                                && !attempt.isCommitted);
    }

    /** Returns whether user code threw so recently that the entity may be in its restart backoff. */
    boolean mayBeBackingOff(Address address, Duration maxBackoff) {
        Instant limit = now().minus(maxBackoff);
        return attempts.stream()
                .anyMatch(attempt -> attempt.failingSite != null
                        && attempt.input.target.equals(address)
                        && attempt.time.isAfter(limit)
                        && !attempt.input.channel.storesReply()
                        && attempt.input.channel != Channel.REMINDER
                        && attempt.input.channel != Channel.RESPONSE);
    }
}
