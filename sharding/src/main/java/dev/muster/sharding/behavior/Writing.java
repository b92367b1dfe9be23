package dev.muster.sharding.behavior;

import dev.muster.sharding.delivery.LedgerEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What an entity is storing.
 *
 * @param next the state to be; the last one, if it is erased
 * @param reply what the caller gets once it is stored; nothing when this is null
 * @param then what else the handler asked for
 * @param wanted what the entity is to remember from then on, beside its state
 * @param answer what the caller gets, if that is known already
 */
record Writing(
        Object next,
        @Nullable Function<Object, ?> reply,
        List<Output> then,
        List<LedgerEntry> wanted,
        @Nullable Output answer) {
    /** One that nothing else follows yet. */
    static Writing of(Object next, @Nullable Function<Object, ?> reply) {
        return new Writing(next, reply, List.of(), List.of(), null);
    }

    Writing answeredBy(Output known) {
        return new Writing(next, reply, then, wanted, known);
    }

    Writing followedBy(List<Output> more) {
        List<Output> all = new ArrayList<>(then);
        all.addAll(more);
        return new Writing(next, reply, all, wanted, answer);
    }

    Writing wanting(List<LedgerEntry> entries) {
        return new Writing(next, reply, then, List.copyOf(entries), answer);
    }

    /** The same, which leads to another state. */
    Writing to(Object corrected) {
        return new Writing(corrected, reply, then, wanted, answer);
    }

    /** Returns the actions that were given to {@code thenRun}. */
    @SuppressWarnings("unchecked") // they take the entity's state type
    List<Consumer<? super Object>> actions() {
        return reply instanceof AfterCommit<?, ?> afterCommit
                ? ((AfterCommit<Object, ?>) afterCommit).actions()
                : List.of();
    }

    static int pipesIn(List<Output> outputs) {
        return (int) outputs.stream().filter(Output.Pipe.class::isInstance).count();
    }

    /** The caller's answer. Runs the user's code, unless it has run already. */
    Output answerNow() {
        return answer == null ? new Output.Reply(reply == null ? null : reply.apply(next)) : answer;
    }
}
