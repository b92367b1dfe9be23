package dev.muster.runtime.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.muster.entityapi.spi.ApiAccess;
import dev.muster.entityapi.spi.RepairPreview;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowDetails;
import dev.muster.sharding.WorkflowGraph;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.bridge.OutsideCalls;
import dev.muster.sharding.bridge.StoredWorkflow;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Implements the admin routes that list, show and repair workflows. Each change concerns one workflow; a client makes a
 * bulk change by listing and then passing the same filter with each id. Calls block.
 */
final class WorkflowEndpoints {
    private static final Logger LOG = OneLineLogger.of(WorkflowEndpoints.class);

    /** Shorter than ctl's default timeout, so that the outcome reaches the operator. */
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(7);

    private static final String DEFAULT_UNDO_REASON = "requested by an operator";

    private final NodeServices node;
    private final List<EntityType<?>> types;
    private final AdminStoreReads reads;
    private final Map<String, StoredWorkflows> storedByType = new ConcurrentHashMap<>();

    record WorkflowRow(String id, String phase, String step, String since, String reason) {}

    /** The JSON form of a {@link StoredWorkflows.Page}. */
    record WorkflowPage(
            String type,
            List<WorkflowRow> rows,
            List<String> unreadable,
            @Nullable String next) {}

    /**
     * One workflow.
     *
     * @param details null if the workflow did not reply, in which case the status comes from the store
     * @param repairs null if the workflow did not reply
     * @param fault why there are no details
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record WorkflowView(
            String type,
            WorkflowRow status,
            @Nullable DetailsView details,
            @Nullable RepairPreview repairs,
            @Nullable String fault) {}

    /** The JSON form of {@link WorkflowDetails}. */
    record DetailsView(
            String waitingFor,
            List<String> completedSteps,
            int pass,
            int branchCount,
            int completedBranchCount,
            List<BranchRow> branches,
            String parentType,
            String parentId,
            List<HistoryRow> history) {}

    record BranchRow(String path, String phase, String since, String reason, String childType, String childId) {}

    record HistoryRow(String at, String step, String text, int times) {}

    record GraphView(String type, String mermaid, List<WorkflowGraph.Step> steps, List<WorkflowGraph.Edge> edges) {}

    private enum Outcome {
        APPLIED,
        /** An undo has been stored, but the compensation cannot start or is stuck. */
        WAITING,
        /** The workflow does not match the filter, or is not stored. Nothing was sent to it. */
        UNMATCHED,
        REFUSED,
        UNKNOWN
    }

    /**
     * The result of a change.
     *
     * @param outcome an {@link Outcome} in lower case
     * @param phase the last known phase; empty if nothing is stored
     */
    record ChangeResult(String type, String id, String outcome, String phase, String step, String detail) {}

    private interface Exclusion {
        /** Returns why a workflow that matches the filter must be left unchanged, or null. */
        @Nullable
        String findReason(StoredWorkflow stored);
    }

    /** Stands for any workflow class, because Muster's own requests do not depend on the class or its plan. */
    private abstract static class AnyWorkflow extends Workflow<AnyWorkflow, Object> {}

    WorkflowEndpoints(NodeServices node, List<EntityType<?>> types, AdminStoreReads reads) {
        this.node = node;
        this.types = types;
        this.reads = reads;
    }

    WorkflowPage list(WebRequest request) {
        EntityType<?> type = requireWorkflowType(request);
        int max = StoredWorkflows.MAX_IDS_PER_PAGE;
        int limit = QueryParameters.intOrDefault(request, "limit", max, 1, max);
        WorkflowFilter filter = WorkflowFilter.of(request);
        StoredWorkflows.Page page = request.query("id").isPresent()
                ? stored(type).listOne(filter::matches, QueryParameters.requireString(request, "id"))
                : stored(type).list(filter::matches, request.query("after"), limit);
        return new WorkflowPage(
                type.name(),
                page.matches().stream()
                        .map(match -> toRow(match.id(), match.status()))
                        .toList(),
                page.unreadable(),
                page.next());
    }

    WorkflowView show(WebRequest request) {
        EntityType<?> type = requireWorkflowType(request);
        String id = QueryParameters.requireString(request, "id");
        StoredWorkflow stored = stored(type)
                .find(id)
                .orElseThrow(
                        () -> new AdminRequestException(404, "nothing is stored for " + type.name() + " [" + id + "]"));
        try {
            WorkflowDetails details = ask(type, id, Workflow.<AnyWorkflow, Object>describeRun());
            return new WorkflowView(
                    type.name(), toRow(id, details.status()), toView(details), previewRepairs(type, id), null);
        } catch (EntityException failed) {
            return new WorkflowView(type.name(), toRow(id, stored.status()), null, null, failed.getMessage());
        }
    }

    @SuppressWarnings("unchecked") // Every workflow accepts the request.
    private @Nullable RepairPreview previewRepairs(EntityType<?> type, String id) {
        try {
            return ask(type, id, (Request<AnyWorkflow, RepairPreview>)
                    ApiAccess.get().createRepairPreview());
        } catch (EntityException noReply) {
            return null;
        }
    }

    GraphView graph(WebRequest request) {
        EntityType<?> type = requireWorkflowType(request);
        WorkflowGraph graph = stored(type).graph();
        return new GraphView(type.name(), graph.toMermaid(), graph.steps(), graph.edges());
    }

    ChangeResult retry(WebRequest request) {
        return change(request, "a retry", Workflow.retry(), false);
    }

    /** A skipped step of an aborted workflow is compensated next, and repeating a bulk skip must not drop that. */
    ChangeResult skip(WebRequest request) {
        boolean isBulk = request.query("bulk").isPresent();
        return skipUnless(
                request,
                stored -> isBulk && stored.isSkipped() && selectsAny(request, stored.compensations())
                        ? "the step was already skipped, and this would drop its compensation; pass --only compensation to do that"
                        : null);
    }

    ChangeResult skipAction(WebRequest request) {
        return skipUnless(
                request,
                stored -> selectsAny(request, stored.compensations())
                        ? "this would skip the compensation of " + stored.compensations()
                        : null);
    }

    ChangeResult skipCompensation(WebRequest request) {
        return skipUnless(
                request,
                stored -> selectsAny(request, stored.actions())
                        ? "this would skip the action of " + stored.actions()
                        : null);
    }

    private static boolean selectsAny(WebRequest request, List<String> paths) {
        return request.query("branch").isPresent() ? paths.contains(requireStepPath(request)) : !paths.isEmpty();
    }

    private ChangeResult skipUnless(WebRequest request, Exclusion exclusion) {
        String path = requireStepPath(request);
        Optional<String> target = request.query("to");
        return change(
                request,
                "a skip of [" + path + "]"
                        + target.map(step -> " to [" + step + "]").orElse(""),
                target.isPresent() ? Workflow.skip(path, target.get()) : Workflow.skip(path),
                false,
                exclusion);
    }

    ChangeResult undo(WebRequest request) {
        String reason = request.query("reason").filter(text -> !text.isEmpty()).orElse(DEFAULT_UNDO_REASON);
        if (request.query("assumeNoEffect").orElse("").equals("true")) {
            String path = requireStepPath(request);
            return change(
                    request,
                    "an undo that assumes no effect of [" + path + "]",
                    Workflow.undoAssumingNoEffect(path, reason),
                    true);
        }
        if (request.query("branch").isPresent()) {
            throw new IllegalArgumentException("an undo takes a branch only if it assumes no effect");
        }
        return change(request, "an undo", Workflow.undo(reason), true);
    }

    private ChangeResult change(
            WebRequest request, String action, Request<AnyWorkflow, WorkflowStatus> change, boolean isUndo) {
        return change(request, action, change, isUndo, stored -> null);
    }

    private ChangeResult change(
            WebRequest request,
            String action,
            Request<AnyWorkflow, WorkflowStatus> change,
            boolean isUndo,
            Exclusion exclusion) {
        EntityType<?> type = requireWorkflowType(request);
        String id = QueryParameters.requireString(request, "id");
        WorkflowFilter filter = WorkflowFilter.of(request);
        Optional<StoredWorkflow> found = stored(type).find(id);
        Optional<WorkflowStatus> stored = found.map(StoredWorkflow::status);
        if (stored.isEmpty()) {
            return new ChangeResult(
                    type.name(), id, AdminViews.lowerCaseName(Outcome.UNMATCHED), "", "", "nothing is stored for it");
        }
        if (!filter.matches(stored.get())) {
            return toResult(type, id, Outcome.UNMATCHED, stored.get(), "it is in another phase or at another step");
        }
        if (!found.get().isReadable()) {
            return toResult(
                    type, id, Outcome.REFUSED, stored.get(), stored.get().detail());
        }
        Optional<String> excluded = found.map(exclusion::findReason);
        if (excluded.isPresent()) {
            return toResult(type, id, Outcome.UNMATCHED, stored.get(), excluded.get());
        }
        ChangeResult result;
        try {
            WorkflowStatus after = ask(type, id, change);
            result = isUndo ? toUndoResult(type, id, after) : toResult(type, id, Outcome.APPLIED, after, "");
        } catch (RequestRejected rejected) {
            result = toResult(type, id, Outcome.REFUSED, stored.get(), String.valueOf(rejected.getMessage()));
        } catch (EntityException | AdminRequestException failed) {
            result = toResult(type, id, Outcome.UNKNOWN, stored.get(), String.valueOf(failed.getMessage()));
        }
        LOG.info(
                "An operator requested {} for the workflow {} [{}]; outcome: {}",
                action,
                type.name(),
                id,
                result.outcome());
        return result;
    }

    /**
     * The phase UNDOING also covers an undo that is waiting for the current step, so this reads the store again.
     */
    private ChangeResult toUndoResult(EntityType<?> type, String id, WorkflowStatus reply) {
        if (!reply.isOver()
                && stored(type).find(id).filter(StoredWorkflow::isAdvancing).isPresent()) {
            return toResult(type, id, Outcome.WAITING, reply, "the current step must end first: " + reply.detail());
        }
        return reply.phase() == WorkflowStatus.Phase.STUCK
                ? toResult(type, id, Outcome.WAITING, reply, "the compensation is stuck: " + reply.detail())
                : toResult(type, id, Outcome.APPLIED, reply, "");
    }

    @SuppressWarnings("unchecked") // See AnyWorkflow.
    private <R> R ask(EntityType<?> type, String id, Request<AnyWorkflow, R> request) {
        EntityRef<AnyWorkflow> workflow = node.sharding().entity((Class<AnyWorkflow>) type.type(), id);
        try {
            return OutsideCalls.askUnchecked(workflow, request, ASK_TIMEOUT)
                    .toCompletableFuture()
                    .join();
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof EntityException cause ? cause : failed;
        }
    }

    private static String requireStepPath(WebRequest request) {
        return QueryParameters.requireString(request, "step")
                + request.query("branch").map(branch -> "/" + branch).orElse("");
    }

    private EntityType<?> requireWorkflowType(WebRequest request) {
        String name = request.query("type").orElse("");
        List<EntityType<?>> workflowTypes = types.stream()
                .filter(type -> Workflow.class.isAssignableFrom(type.type()))
                .toList();
        return workflowTypes.stream()
                .filter(type -> type.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException((name.isEmpty()
                                ? "a workflow type must be given; this node"
                                : "this node has no workflow type [" + name + "]; it")
                        + " has "
                        + workflowTypes.stream().map(EntityType::name).sorted().toList()));
    }

    private StoredWorkflows stored(EntityType<?> type) {
        return storedByType.computeIfAbsent(type.name(), name -> new StoredWorkflows(node.system(), type, reads));
    }

    private static ChangeResult toResult(
            EntityType<?> type, String id, Outcome outcome, WorkflowStatus status, String detail) {
        return new ChangeResult(
                type.name(),
                id,
                AdminViews.lowerCaseName(outcome),
                AdminViews.lowerCaseName(status.phase()),
                status.step(),
                detail);
    }

    private static WorkflowRow toRow(String id, WorkflowStatus status) {
        return new WorkflowRow(
                id,
                AdminViews.lowerCaseName(status.phase()),
                status.step(),
                status.since().toString(),
                status.detail());
    }

    private static DetailsView toView(WorkflowDetails details) {
        return new DetailsView(
                details.waitingFor(),
                details.completedSteps(),
                details.pass(),
                details.branchCount(),
                details.completedBranchCount(),
                details.branches().stream().map(WorkflowEndpoints::toBranchRow).toList(),
                details.parentType(),
                details.parentId(),
                details.history().stream()
                        .map(event -> new HistoryRow(event.at().toString(), event.step(), event.text(), event.times()))
                        .toList());
    }

    private static BranchRow toBranchRow(WorkflowDetails.Branch branch) {
        WorkflowStatus status = branch.status();
        return new BranchRow(
                status.step(),
                AdminViews.lowerCaseName(status.phase()),
                status.since().toString(),
                status.detail(),
                branch.childType(),
                branch.childId());
    }
}
