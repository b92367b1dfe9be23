package dev.muster.sharding;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The steps of a {@link Workflow} type and the transitions between them.
 *
 * <pre>{@code
 * System.out.println(WorkflowGraph.of(new FoodOrder(payments)).toMermaid());
 * }</pre>
 *
 * @param steps the steps in the order of their declaration; the workflow starts at the first
 * @param edges the transitions, grouped by the step that they leave
 */
public record WorkflowGraph(List<Step> steps, List<Edge> edges) {
    /** The method that declared a step. */
    public enum Kind {
        /** Declared by {@link Workflow#step}. */
        ACTION,
        /** Declared by {@link Workflow#waitFor} or {@link Workflow#waitForAny}. */
        WAIT,
        /** Declared by {@link Workflow#choose}. */
        CHOICE,
        /** Declared by {@link Workflow#parallel}. */
        PARALLEL,
        /** Declared by {@link Workflow#forEach}. */
        FOR_EACH
    }

    /**
     * One step.
     *
     * @param name the name under which it is stored
     * @param kind how it was declared
     * @param parts the names of its parallel branches or of the signals that it waits for; otherwise empty
     * @param isConditional whether it has a {@linkplain WorkflowStep#when condition}
     * @param hasCompensation whether it or one of its branches declares a compensation
     */
    public record Step(String name, Kind kind, List<String> parts, boolean isConditional, boolean hasCompensation) {}

    /**
     * One transition.
     *
     * @param from the name of a step
     * @param to the name of a step, or {@link WorkflowStep#END}
     * @param label the signal or failure that leads along it; empty for a success or a choice
     * @param isFailure whether it is taken after a timeout, a refusal or exhausted retries
     */
    public record Edge(String from, String to, String label, boolean isFailure) {}

    /** Copies the lists. */
    public WorkflowGraph {
        steps = List.copyOf(steps);
        edges = List.copyOf(edges);
    }

    /**
     * Returns the graph that a workflow's constructor has declared. The instance does not have to be running.
     *
     * @throws IllegalStateException if the graph is invalid; the message describes what to change
     */
    public static WorkflowGraph of(Workflow<?, ?> workflow) {
        return workflow.definition().describeGraph();
    }

    /** Returns the graph as a Mermaid flowchart. Failure transitions are dotted. */
    public String toMermaid() {
        Map<String, String> ids = new HashMap<>();
        StringBuilder text = new StringBuilder("flowchart TD\n    begin((start))\n");
        for (Step step : steps) {
            String id = "s" + ids.size();
            ids.put(step.name(), id);
            text.append("    ").append(id).append(shapeOf(step)).append('\n');
        }
        text.append("    finish((done))\n    begin --> ")
                .append(steps.isEmpty() ? "finish" : "s0")
                .append('\n');
        for (Edge edge : edges) {
            text.append("    ")
                    .append(ids.get(edge.from()))
                    .append(edge.isFailure() ? " -.->" : " -->")
                    .append(edge.label().isEmpty() ? " " : "|\"" + escape(edge.label()) + "\"| ")
                    .append(ids.getOrDefault(edge.to(), "finish"))
                    .append('\n');
        }
        return text.toString();
    }

    private static String shapeOf(Step step) {
        String parts = step.kind() == Kind.PARALLEL ? ": " + String.join(", ", step.parts()) : "";
        String label = "\"" + escape(step.name() + parts + (step.isConditional() ? " (conditional)" : "")) + "\"";
        return switch (step.kind()) {
            case ACTION -> "[" + label + "]";
            case WAIT -> "([" + label + "])";
            case CHOICE -> "{" + label + "}";
            case PARALLEL, FOR_EACH -> "[[" + label + "]]";
        };
    }

    /** Replaces everything that Mermaid or HTML could interpret with an entity code. */
    private static String escape(String text) {
        StringBuilder escaped = new StringBuilder();
        text.codePoints().forEach(point -> {
            if (Character.isLetterOrDigit(point) || " ,.-?():".indexOf(point) >= 0) {
                escaped.appendCodePoint(point);
            } else {
                escaped.append('#').append(point).append(';');
            }
        });
        return escaped.toString();
    }
}
