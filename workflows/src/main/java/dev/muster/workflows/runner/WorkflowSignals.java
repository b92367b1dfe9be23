package dev.muster.workflows.runner;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.Reminders;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.workflows.saga.Saga;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the signals that a workflow has acknowledged but not yet passed to {@code keep}, either because they arrived
 * before their step or because {@code keep} failed.
 *
 * <p>Each signal is stored as a reminder whose request is the signal, so that release checks and inspection treat it
 * like any other stored request. The workflow reads the signal when it reaches the step. The reminder is due in a
 * century, which keeps the workflow in the wake-up schedule, where those checks find it. One that bd94942b2 has stored fires
 * within an hour, and is then stored again.
 *
 * <p>The reminder is named after the step for {@code waitFor}. For {@code waitForAny} it is named after the signal's
 * type, because several steps may wait for that type. A further signal of that type is named after one of those
 * steps, but serves whichever comes next.
 */
record WorkflowSignals(TypeProtocol protocol, Supplier<@Nullable DeliveryTracker> tracker) {
    private static final String STEP_PREFIX = WorkflowType.REMINDER_PREFIX + "signal ";
    private static final String TYPE_PREFIX = WorkflowType.REMINDER_PREFIX + "signal-type ";
    private static final Duration CENTURY = Duration.ofDays(36_525);

    /** Returns the name of the reminder in which to store a new signal that has been accepted for a step. */
    String nameFor(StepDefinition<?, ?> step, Object signal, List<? extends StepDefinition<?, ?>> waitingSteps) {
        return !isShared(step)
                ? nameForStep(step.name())
                : Stream.concat(
                                Stream.of(nameForType(signal.getClass())),
                                Stream.concat(Stream.of(step), waitingSteps.stream())
                                        .map(other -> nameForStep(other.name())))
                        .filter(name -> !contains(name))
                        .findFirst()
                        .orElse(nameForStep(step.name()));
    }

    /** Returns whether a step is a {@code waitForAny}, whose signals other steps can use too. */
    static boolean isShared(StepDefinition<?, ?> step) {
        return step.signals().get(0).keep() != null;
    }

    static String nameForStep(String stepName) {
        return STEP_PREFIX.length() + stepName.length() <= IdempotencyKey.MAX_LENGTH
                ? STEP_PREFIX + stepName
                : STEP_PREFIX + UUID.nameUUIDFromBytes(stepName.getBytes(StandardCharsets.UTF_8));
    }

    private static String nameForType(Class<?> signalType) {
        return TYPE_PREFIX + WireNames.nameOf(signalType);
    }

    private static boolean isNamedAfterType(String name) {
        return name.startsWith(TYPE_PREFIX);
    }

    boolean contains(String name) {
        Reminders stored = reminders();
        return stored != null && stored.contains(name);
    }

    /**
     * Returns the name of the first stored signal that a step could use, or null if there is none.
     *
     * @param arrivalOrder the stored signals of {@code waitForAny} steps
     * @param used the signals to ignore
     */
    @Nullable
    String findStored(StepDefinition<?, ?> step, List<String> arrivalOrder, Set<String> used) {
        String ownName = nameForStep(step.name());
        if (contains(ownName) && !used.contains(ownName) && !arrivalOrder.contains(ownName)) {
            return ownName;
        }
        for (String name : arrivalOrder) {
            if (contains(name)
                    && !used.contains(name)
                    && step.signals().stream().anyMatch(signal -> isOfType(name, signal.type()))) {
                return name;
            }
        }
        return null;
    }

    boolean isOfType(String name, Class<?> type) {
        return isNamedAfterType(name)
                ? nameForType(type).equals(name)
                : protocol.isSameRequest(
                        EntitySchema.stripVersion(findReminder(name).request().name()), type);
    }

    /**
     * Decodes a stored signal.
     *
     * @throws RuntimeException if this release cannot read it
     */
    Object read(String name) {
        return protocol.decodeRequest(findReminder(name).request());
    }

    /** Returns the context of the sender of a stored signal. */
    RequestContext contextOf(String name) {
        return findReminder(name).context();
    }

    /**
     * Returns whether an incoming signal is the stored one being delivered by its reminder, rather than a second signal
     * from a sender.
     */
    boolean isRedelivery(String name) {
        DeliveryTracker current = tracker.get();
        return current != null && current.isFiring(name);
    }

    void store(Persisted<?> write, String name, Request<?, ?> signal, RequestContext ofSender) {
        ofSender.runAsCurrent(() -> write.remind(name, CENTURY, signal));
    }

    /** Deletes the stored signals that have been used, and those of steps that will not run anymore. */
    void deleteObsolete(Persisted<?> write, Saga saga, Set<String> used) {
        Reminders stored = reminders();
        if (stored == null) {
            return;
        }
        for (Reminder reminder : stored.all()) {
            String name = reminder.name();
            if ((name.startsWith(STEP_PREFIX) || isNamedAfterType(name))
                    && (used.contains(name)
                            || !saga.canContinue()
                            || saga.progress().done().stream()
                                    .anyMatch(step -> nameForStep(step).equals(name)
                                            && saga.isCompletedForGood(step)
                                            && !saga.flow().earlySignals().contains(name)))) {
                write.cancelReminder(name);
            }
        }
    }

    private @Nullable Reminders reminders() {
        DeliveryTracker current = tracker.get();
        return current == null ? null : current.reminders();
    }

    private Reminder findReminder(String name) {
        Reminders stored = reminders();
        if (stored != null) {
            for (Reminder reminder : stored.all()) {
                if (reminder.name().equals(name)) {
                    return reminder;
                }
            }
        }
        throw new AssertionError("no signal is stored as [" + name + "]");
    }
}
