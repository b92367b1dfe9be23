package dev.muster.workflows.runner;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.client.PlanTypes;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.protocol.ProcessType;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Describes a workflow class to the codec and the entity core, and recognizes workflows in stored schemas. */
public final class WorkflowType implements ProcessType {
    /** The built-in requests that contain the plan only as the state or the start request does. */
    public static final Set<String> PLAN_COPIES =
            Set.of("Workflow.AwaitResult", "Workflow.StartChild", WorkflowType.RUN_REQUEST);

    /** The reminder with which the releases up to bd94942b2 remove the rest of an erased workflow. */
    private static final String LEGACY_TOMBSTONE_REMINDER = "muster: process tombstone";

    /** Begins the name of each reminder that a workflow sets for its own use. */
    static final String REMINDER_PREFIX = "workflow: ";

    private static final String START_REQUEST = "Workflow.Start";
    private static final String RUN_REQUEST = "Workflow.RunToEnd";

    private final Class<?> workflowClass;
    private final List<String> steps;
    private final Duration longestBackoff;

    /** Created on first use, which is after the class has been validated. */
    private volatile @Nullable PlanCodec planCodec;

    public WorkflowType(Class<?> workflowClass, List<String> steps, Duration longestBackoff) {
        this.workflowClass = workflowClass;
        this.steps = steps;
        this.longestBackoff = longestBackoff;
    }

    public static boolean isWorkflow(EntitySchema schema) {
        return schema.hasRequest(START_REQUEST);
    }

    /** Returns whether a protocol line is one that every workflow has. That of the start counts as the plan's. */
    public static boolean isBuiltInLine(String line) {
        String subject = EntitySchema.subjectOf(line);
        return line.endsWith(" state Workflow.Run")
                || (subject.contains(" Workflow.") && !subject.endsWith(" " + START_REQUEST));
    }

    public Duration longestBackoff() {
        return longestBackoff;
    }

    PlanCodec planCodec() {
        PlanCodec cached = planCodec;
        if (cached == null) {
            cached = new PlanCodec(workflowClass);
            planCodec = cached;
        }
        return cached;
    }

    /** A plan is checked when it is set. A step function may also have changed it in place. */
    @Override
    public void requireReadable(Object state) {
        if (planCodec().isMutable() && state instanceof WorkflowState<?> workflow && workflow.branchCount() == 0) {
            Optional.ofNullable(workflow.currentPlan()).ifPresent(planCodec()::encode);
        }
    }

    @Override
    public boolean hasOptionalPlan() {
        return WireCodec.isOptional(PlanTypes.of(workflowClass));
    }

    @Override
    public List<String> steps() {
        return steps;
    }

    @Override
    public JavaType stateType() {
        return WireCodec.typeFactory().constructParametricType(WorkflowState.class, PlanTypes.of(workflowClass));
    }

    @Override
    public boolean isStart(String requestName) {
        return requestName.equals(START_REQUEST) || requestName.equals(RUN_REQUEST);
    }

    @Override
    public boolean isExpiry(String reminderName) {
        return reminderName.equals(WorkflowReminders.ERASURE_REMINDER)
                || reminderName.equals(LEGACY_TOMBSTONE_REMINDER);
    }

    @Override
    public boolean isQuery(String requestName) {
        return switch (requestName) {
            case "Workflow.GetStatus",
                    "Workflow.AwaitEnd",
                    "Workflow.AwaitResult",
                    "Workflow.Describe",
                    "Workflow.PreviewRepairs" -> true;
            default -> false;
        };
    }

    @Override
    public boolean isBuiltIn(String requestName) {
        return requestName.startsWith("Workflow.");
    }

    @Override
    public boolean ownsReminder(String name) {
        return name.startsWith(REMINDER_PREFIX) || name.equals(LEGACY_TOMBSTONE_REMINDER);
    }

    @Override
    public String discardRefusal() {
        return "the workflow depends on it; use muster ctl workflows skip or muster ctl workflows undo";
    }
}
