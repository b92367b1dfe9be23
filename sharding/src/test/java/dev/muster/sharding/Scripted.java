package dev.muster.sharding;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** A workflow whose steps each test declares for itself. */
final class Scripted extends Workflow<Scripted, Scripted.Plan> {
    /** The text "unreadable" can be written, but not read back. */
    record Plan(String text) {
        Plan {
            if (text.equals("unreadable!")) {
                throw new IllegalArgumentException("the plan is invalid");
            }
        }

        @Override
        public String text() {
            return text.equals("unreadable") ? "unreadable!" : text;
        }

        Plan plus(Object more) {
            return new Plan(text + more);
        }
    }

    record Note(String text) implements Request<Scripted, Void> {}

    record GetText() implements Request<Scripted, String> {}

    /** A fake external service whose calls the test completes. */
    static final class Service {
        final List<String> keys = new ArrayList<>();
        final List<CompletableFuture<String>> answers = new ArrayList<>();

        CompletionStage<String> call(String key) {
            keys.add(key);
            answers.add(new CompletableFuture<>());
            return last();
        }

        CompletableFuture<String> last() {
            return answers.get(answers.size() - 1);
        }
    }

    /** A started workflow in an {@link EntityKit}. Its steps are declared again whenever it is activated. */
    static final class Harness {
        final EntityKit<Scripted> kit;
        int passivations;

        Harness(Consumer<Scripted> steps) {
            kit = EntityKit.of(() -> new Scripted(steps, id -> passivations++), "w");
            kit.ask(start(new Plan("")));
        }

        WorkflowStatus status() {
            return kit.ask(Scripted.status()).reply();
        }

        /** Returns the phase and the step, as in "STUCK charge". */
        String position() {
            WorkflowStatus status = status();
            return (status.phase() + " " + status.step()).trim();
        }

        String text() {
            return kit.ask(new GetText()).reply();
        }

        void advanceHours(int hours) {
            kit.advance(Duration.ofHours(hours));
        }
    }

    private final Consumer<String> onPassivate;

    Scripted(Consumer<Scripted> steps, Consumer<String> onPassivate) {
        this.onPassivate = onPassivate;
        steps.accept(this);
        if (!runtime().hasRequestHandler(Note.class)) {
            on(Note.class, note -> reject("no step waits for a note"));
        }
        on(GetText.class, asked -> reply(plan().text()));
    }

    WorkflowStep<Plan, String> calling(String name, Service service) {
        return step(name, plan -> call(service::call));
    }

    WorkflowStep<Plan, Void> idle(String name) {
        return step(name, plan -> nothing());
    }

    @Override
    protected void onPassivate() {
        onPassivate.accept(id());
    }

    /** Throws anything without declaring it, as Kotlin code can. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals", "DoNotCallSuggester"}) // it never returns
    static <R, T extends Throwable> R raise(Throwable thrown) throws T {
        throw (T) thrown;
    }
}
