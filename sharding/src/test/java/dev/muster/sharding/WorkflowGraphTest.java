package dev.muster.sharding;

import static dev.muster.sharding.WorkflowStep.END;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.muster.sharding.Scripted.Note;
import dev.muster.sharding.Scripted.Plan;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the validation and the description of a workflow's declarations. */
class WorkflowGraphTest {
    private static Arguments invalid(String message, Consumer<Scripted> steps) {
        return arguments(message, steps);
    }

    private static WorkflowStep<Plan, Void> branch(Scripted workflow, String name) {
        return workflow.branch(name, plan -> workflow.nothing());
    }

    private static ForEachStep<Plan, String, Void> each(Scripted workflow) {
        return workflow.forEach("a", plan -> List.of("x"), item -> item, (plan, item) -> workflow.nothing());
    }

    static List<Arguments> invalidGraphs() {
        String unknown = "the step [a] of Scripted continues at [z], which is not one of the steps [a]";
        String inLoop = "is part of a loop, so it cannot have undo";
        return List.of(
                invalid(unknown, w -> w.idle("a").next("z")),
                invalid(unknown, w -> w.idle("a").onRefused("z")),
                invalid(unknown, w -> w.idle("a").onRetriesExhausted("z")),
                invalid(unknown, w -> w.idle("a").within(ofSeconds(1)).onTimeout("z")),
                invalid(unknown, w -> w.choose("a", plan -> END, END, "z")),
                invalid(unknown, w -> w.waitForAny("a", w.signal(Note.class).next("z"))),
                invalid("so it needs within", w -> w.idle("a").onTimeout(END)),
                invalid("so it needs undo", w -> w.idle("a").undoEvenIfUnknown()),
                invalid("so it needs undo", w -> each(w).undoEvenIfUnknown()),
                invalid("so it needs undo", w -> w.parallel("a", branch(w, "b").undoEvenIfUnknown())),
                invalid(inLoop, w -> {
                    w.idle("a").undo(plan -> w.nothing());
                    w.idle("b").onRefused("a");
                }),
                invalid(inLoop, w -> each(w).undo((plan, item) -> w.nothing()).next("a")),
                invalid(
                        inLoop,
                        w -> w.parallel("a", branch(w, "b").undo(plan -> w.nothing()))
                                .next("a")),
                invalid("must list the steps that it can choose", w -> w.choose("a", plan -> END)),
                invalid("must be passed to parallel", w -> branch(w, "b")),
                invalid("name of a branch must not be empty", w -> branch(w, "")),
                invalid("must have 1 to 100 branches, had 0", w -> w.parallel("a")),
                invalid("must be created with branch", w -> w.parallel("a", w.idle("b"))),
                invalid("have its own name", w -> w.parallel("a", branch(w, "b"), branch(w, "b"))),
                invalid(
                        "belong on its branches",
                        w -> w.parallel("a", branch(w, "b")).undo(plan -> w.nothing())),
                invalid(
                        "belong on the step [a]",
                        w -> w.parallel("a", branch(w, "b").within(ofSeconds(1)))),
                invalid(
                        "belong on the step [a]",
                        w -> w.parallel("a", branch(w, "b").next(END))),
                invalid("must be from 1 to 100, was 0", w -> each(w).concurrency(0)),
                invalid("must be from 1 to 100, was 101", w -> each(w).concurrency(101)),
                invalid("must wait for at least one signal", w -> w.waitForAny("a")),
                invalid("for each type only once", w -> w.waitForAny("a", w.signal(Note.class), w.signal(Note.class))),
                invalid("has two uses for Note", w -> {
                    w.waitFor("a", Note.class);
                    w.waitForAny("b", w.signal(Note.class));
                }),
                invalid("has two uses for Note", w -> {
                    w.waitForAny("a", w.signal(Note.class));
                    w.waitFor("b", Note.class);
                }),
                invalid("early signals must be positive", w -> w.acceptSignalsBeforeStart(Duration.ZERO)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("invalidGraphs")
    void an_invalid_graph_is_refused_when_its_type_is_registered(String message, Consumer<Scripted> steps) {
        assertThatThrownBy(() -> EntityKit.of(() -> new Scripted(steps, id -> {}), "w"))
                .hasMessageContaining(message);
    }

    private static String mermaidOf(Consumer<Scripted> steps) {
        return WorkflowGraph.of(new Scripted(steps, id -> {})).toMermaid();
    }

    @Test
    void mermaid_shows_each_kind_of_step_and_transition() {
        String mermaid = mermaidOf(w -> {
            w.parallel("both", branch(w, "x"), branch(w, "y")).when(plan -> true);
            w.waitFor("note", Note.class).within(ofSeconds(1)).onTimeout("again");
            w.idle("ship").next(END);
            w.choose("again", plan -> END, "note", END);
        });

        assertThat(mermaid).isEqualTo("""
                flowchart TD
                    begin((start))
                    s0[["both: x, y (conditional)"]]
                    s1(["note"])
                    s2["ship"]
                    s3{"again"}
                    finish((done))
                    begin --> s0
                    s0 --> s1
                    s1 -->|"Note"| s2
                    s1 -.->|"timed out"| s3
                    s2 --> finish
                    s3 --> s1
                    s3 --> finish
                """);
    }

    @Test
    void mermaid_escapes_quotes_markup_and_line_breaks() {
        assertThat(mermaidOf(w -> w.idle("\"]<b>\n#%`é"))).contains("s0[\"#34;#93;#60;b#62;#10;#35;#37;#96;é\"]\n");
    }
}
