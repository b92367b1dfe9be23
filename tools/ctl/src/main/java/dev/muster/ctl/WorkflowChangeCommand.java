package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Changes one workflow, or all that match a filter. A bulk change lists the workflows page by page and sends one
 * request for each. The request repeats the filter, so that the node leaves a workflow alone if it has moved on since
 * the listing.
 */
abstract class WorkflowChangeCommand extends WorkflowsCommand.WorkflowSubcommand {
    private static final String UNFINISHED_PHASES = "running,waiting,undoing,stuck";
    private static final int MAX_CONCURRENCY = 16;

    private static final String APPLIED = "applied";
    private static final String WAITING = "waiting";
    private static final String UNMATCHED = "unmatched";
    private static final String UNKNOWN = "unknown";
    private static final String SELECTED = "selected";
    private static final String NOT_SENT = "not-sent";

    private final String action;
    private final Map<String, Long> outcomeCounts = new TreeMap<>();

    /** The first failure to get a response from the node, after which no further requests are sent. */
    private volatile @Nullable CtlException nodeFailure;

    @Parameters(index = "0", paramLabel = "TYPE", description = "The workflow type.")
    private String type = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "ID",
            description = "The workflow id. Without it, pass a filter or --all.")
    private @Nullable String id;

    @Option(names = "--phase", paramLabel = "PHASES", description = WorkflowPages.PHASE_HELP)
    private @Nullable String phases;

    @Option(names = "--step", paramLabel = "STEP", description = "Selects workflows that are at this step.")
    private @Nullable String step;

    @Option(names = "--all", description = "Selects all unfinished workflows of the type that pass the other filters.")
    private boolean isAll;

    @Option(names = "--dry-run", description = "Prints the selected workflows and changes nothing.")
    private boolean isDryRun;

    @Option(names = "--limit", paramLabel = "N", description = "Stops after this many workflows. Default: all.")
    private long limit = Long.MAX_VALUE;

    @Option(
            names = "--after",
            paramLabel = "CURSOR",
            description = "Resumes at the cursor that an earlier run printed.")
    private @Nullable String cursor;

    @Option(
            names = "--concurrency",
            paramLabel = "N",
            description = "The number of requests in flight, from 1 to 16. Default: 4.")
    private int concurrency = 4;

    WorkflowChangeCommand(String action) {
        this.action = action;
    }

    /** Returns whether the action applies to a named step. {@code --step} alone then does not ask for a bulk change. */
    boolean needsStep() {
        return false;
    }

    String route() {
        return action;
    }

    CtlRequest addParameters(CtlRequest request) {
        return request;
    }

    @Override
    final CtlExitCode execute(Ctl ctl) {
        validateArguments();
        CtlRequest request = addParameters(CtlRequest.post("workflows/" + route()))
                .withParameter("type", type)
                .withParameter("step", step);
        return id == null ? changeMatching(ctl, request) : changeOne(ctl, request, id);
    }

    private void validateArguments() {
        if (needsStep() && step == null) {
            throw usageError("name the step with --step; workflows show TYPE ID prints the current one");
        } else if (id != null && (isAll || cursor != null || limit != Long.MAX_VALUE)) {
            throw usageError("--all, --limit and --after cannot be combined with an id");
        } else if (id == null && !isAll && phases == null && (step == null || needsStep())) {
            throw usageError(
                    "pass an id, or select workflows with --phase" + (needsStep() ? "" : ", --step") + " or --all");
        } else if (concurrency < 1 || concurrency > MAX_CONCURRENCY) {
            throw usageError("--concurrency must be from 1 to " + MAX_CONCURRENCY + ", was " + concurrency);
        }
    }

    private CtlExitCode changeOne(Ctl ctl, CtlRequest request, String workflowId) {
        JsonNode result = isDryRun
                ? previewOne(ctl, workflowId)
                : ctl.send(request.withParameter("phase", phases).withParameter("id", workflowId), "outcome");
        report(ctl, result);
        return outcomeCounts.containsKey(UNMATCHED) ? CtlExitCode.FAILURE : exitCode();
    }

    private JsonNode previewOne(Ctl ctl, String workflowId) {
        JsonNode rows = ctl.send(
                        CtlRequest.getWithToken("workflows")
                                .withParameter("type", type)
                                .withParameter("id", workflowId)
                                .withParameter("phase", phases)
                                .withParameter("step", step),
                        "rows")
                .path("rows");
        return rows.isEmpty()
                ? toResult(
                        JsonNodeFactory.instance.objectNode().put("id", workflowId),
                        UNMATCHED,
                        "it is not stored, or is in another phase or at another step")
                : toResult(rows.path(0), SELECTED, "");
    }

    private CtlExitCode changeMatching(Ctl ctl, CtlRequest request) {
        String selectedPhases = phases == null ? UNFINISHED_PHASES : phases;
        CtlRequest filtered = request.withParameter("phase", selectedPhases).withParameter("bulk", "true");
        WorkflowPages pages = new WorkflowPages(ctl, type, selectedPhases, step, cursor, limit);
        ExecutorService senders = Executors.newFixedThreadPool(concurrency);
        try {
            while (pages.hasNext() && nodeFailure == null) {
                List<CompletableFuture<JsonNode>> results = pages.next()
                        .path("rows")
                        .valueStream()
                        .map(row -> CompletableFuture.supplyAsync(() -> send(ctl, filtered, row), senders))
                        .toList();
                results.forEach(result -> report(ctl, result.join()));
            }
        } finally {
            senders.shutdownNow();
            printSummary(ctl);
        }
        CtlException failure = nodeFailure;
        if (failure != null) {
            throw new CtlException(failure.exitCode(), "stopped early: " + failure.getMessage());
        }
        pages.warnIfLimited();
        if (pages.matchCount() == 0) {
            ctl.terminal().warn("no workflow matches");
            return CtlExitCode.FAILURE;
        }
        return exitCode() == CtlExitCode.OK && pages.hasUnreadable() ? CtlExitCode.INCOMPLETE : exitCode();
    }

    private JsonNode send(Ctl ctl, CtlRequest request, JsonNode row) {
        if (isDryRun || nodeFailure != null) {
            return toResult(row, isDryRun ? SELECTED : NOT_SENT, "");
        }
        try {
            return ctl.send(request.withParameter("id", row.path("id").asText()), "outcome");
        } catch (CtlException failure) {
            nodeFailure = failure;
            return toResult(row, UNKNOWN, String.valueOf(failure.getMessage()));
        }
    }

    /** Creates a result like the node's for a workflow about which the node has returned none. */
    private JsonNode toResult(JsonNode row, String outcome, String detail) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("type", type)
                .put("id", row.path("id").asText())
                .put("outcome", outcome)
                .put("phase", row.path("phase").asText())
                .put("step", row.path("step").asText())
                .put("detail", detail);
    }

    private void report(Ctl ctl, JsonNode result) {
        String outcome = result.path("outcome").asText();
        outcomeCounts.merge(outcome, 1L, Long::sum);
        if (ctl.isJson()) {
            ctl.terminal().printJsonLine(result);
        } else {
            String phase = result.path("phase").asText();
            String currentStep = result.path("step").asText();
            String detail = result.path("detail").asText();
            ctl.terminal()
                    .printLine(type + " [" + result.path("id").asText() + "]: " + describe(outcome)
                            + (phase.isEmpty()
                                    ? ""
                                    : " (" + phase + (currentStep.isEmpty() ? "" : " at " + currentStep) + ")")
                            + (detail.isEmpty() ? "" : ": " + detail));
        }
        ctl.terminal().out().flush();
    }

    private String describe(String outcome) {
        return switch (outcome) {
            case APPLIED -> action + " applied";
            case WAITING -> "NOT undone yet, the undo is waiting";
            case UNMATCHED -> "left unchanged";
            case SELECTED -> "would request the " + action;
            case UNKNOWN -> "outcome unknown";
            default -> action + " " + outcome.replace('-', ' ');
        };
    }

    private void printSummary(Ctl ctl) {
        if (!ctl.isJson() && !outcomeCounts.isEmpty()) {
            String counts = outcomeCounts.entrySet().stream()
                    .map(count -> count.getValue() + " " + count.getKey())
                    .collect(Collectors.joining(", "));
            ctl.terminal().printLine(action + ": " + counts + (isDryRun ? "; this dry run changed nothing" : ""));
        }
    }

    private CtlExitCode exitCode() {
        if (outcomeCounts.containsKey(UNKNOWN)) {
            return CtlExitCode.UNAVAILABLE;
        }
        return List.of(APPLIED, SELECTED, UNMATCHED).containsAll(outcomeCounts.keySet())
                ? CtlExitCode.OK
                : CtlExitCode.FAILURE;
    }

    private static CtlException usageError(String message) {
        return new CtlException(CtlExitCode.USAGE_ERROR, message);
    }

    @Command(name = "retry", description = "Retries a failed step or compensation now, instead of after its backoff.")
    static final class RetryCommand extends WorkflowChangeCommand {
        RetryCommand() {
            super("retry");
        }
    }

    @Command(
            name = "skip",
            description =
                    "Leaves the step that --step names, or its compensation. A workflow that has been aborted then compensates; workflows show says what would happen.")
    static final class SkipCommand extends WorkflowChangeCommand {
        @Option(names = "--branch", paramLabel = "NAME", description = "Skips only this branch or item of the step.")
        private @Nullable String branch;

        @Option(
                names = "--to",
                paramLabel = "STEP",
                description = "Continues at this step. An empty name completes the workflow.")
        private @Nullable String target;

        @Option(
                names = "--only",
                paramLabel = "action|compensation",
                description = "Skips only the step's action, or only its compensation.")
        private @Nullable String part;

        SkipCommand() {
            super("skip");
        }

        /** Each of these options has a route of its own. */
        @Override
        String route() {
            if (part != null && !part.equals("action") && !part.equals("compensation")) {
                throw usageError("--only must be action or compensation, was [" + part + "]");
            }
            return part != null ? "skip-" + part : target != null ? "skip-action" : "skip";
        }

        @Override
        boolean needsStep() {
            return true;
        }

        @Override
        CtlRequest addParameters(CtlRequest request) {
            return request.withParameter("branch", branch).withParameter("to", target);
        }
    }

    @Command(
            name = "undo",
            description =
                    "Aborts workflows and compensates their completed steps. Exits with 1 if an undo has to wait.")
    static final class UndoCommand extends WorkflowChangeCommand {
        @Option(names = "--reason", paramLabel = "TEXT", description = "The reason that the workflow's status reports.")
        private @Nullable String reason;

        @Option(
                names = "--assume-no-effect",
                description = "Declares that the call of the step that --step names had no effect, so that the undo "
                        + "does not wait for its outcome. If it did take effect, nothing will reverse it.")
        private boolean assumesNoEffect;

        @Option(
                names = "--branch",
                paramLabel = "NAME",
                description = "Limits --assume-no-effect to this branch or item.")
        private @Nullable String branch;

        UndoCommand() {
            super("undo");
        }

        @Override
        boolean needsStep() {
            return assumesNoEffect;
        }

        @Override
        CtlRequest addParameters(CtlRequest request) {
            if (branch != null && !assumesNoEffect) {
                throw usageError("--branch requires --assume-no-effect, because an undo aborts the whole workflow");
            }
            return request.withParameter("reason", reason)
                    .withParameter("assumeNoEffect", assumesNoEffect ? "true" : null)
                    .withParameter("branch", branch);
        }
    }
}
