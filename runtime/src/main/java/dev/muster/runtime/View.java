package dev.muster.runtime;

import dev.muster.runtime.view.NamedField;
import dev.muster.runtime.view.ViewAccess;
import dev.muster.runtime.view.ViewDefinition;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.bridge.CommittedStates.StartedWorkflow;
import java.io.Serializable;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Declares a list of the entities of one type that can be filtered, sorted, counted and paged. Each entity has at most
 * one row, which is a pure function of its state.
 *
 * <pre>{@code
 * record LotRow(String seller, long price, Instant ends) {}
 *
 * static final View<LotRow> OPEN = View.ofEvents("open-lots", Lot.class, LotRow.class,
 *                 (id, lot) -> lot.isOpen()
 *                         ? Optional.of(new LotRow(lot.seller(), lot.price(), lot.ends()))
 *                         : Optional.empty())
 *         .index(LotRow::seller, LotRow::ends);
 *
 * Node node = Node.named("auctions").entity(Lot.class, Lot::new).view(OPEN).start();
 * node.view(OPEN).where(LotRow::seller).is("ann").ascending(LotRow::ends).page(20);
 * }</pre>
 *
 * <p>Muster calls the function on its own threads, on any node and any number of times, so it must depend only on its
 * arguments and the node's settings, and change nothing. A row follows a write shortly after the commit, and erasing an entity removes its row.
 * If the function throws or blocks, that entity is listed in the {@link ViewStatus} and the others are not affected.
 *
 * <p>A view builds itself from the existing entities when it is new, and again when its row class, its indexes or its
 * {@link #version} have changed. After any other release, and after a restart of its oldest node, which may
 * complete a change of settings, it recomputes its rows while it serves. Immutable.
 *
 * @param <R> the class of the rows, which follows the rules for an entity's state and has at most 16 KiB when encoded
 */
public final class View<R> {
    private final ViewDefinition<R> definition;

    /**
     * A value of a row that can be indexed, written as a reference to a method of the row class, such as
     * {@code LotRow::seller}, or to a Kotlin property. Its type is a string, a number, a boolean, an enum, a UUID, a date, a time or a duration,
     * or an {@code Optional} of one.
     *
     * @param <R> the class of the rows
     * @param <V> the type of the value
     */
    @FunctionalInterface
    public interface Field<R, V extends @Nullable Object> extends Serializable {
        /** Returns the value of this field in a row. */
        V valueOf(R row);

        /**
         * Returns the field that a method or a Kotlin property of the row class provides. Use this where the name is
         * known only at run time.
         */
        static <R, V extends @Nullable Object> Field<R, V> named(String name) {
            return new NamedField<>(Objects.requireNonNull(name, "the name of a field must not be null"));
        }
    }

    /**
     * Computes the row of a workflow.
     *
     * @param <P> the type of the plan
     * @param <R> the class of the rows
     */
    @FunctionalInterface
    public interface WorkflowFunction<P, R> {
        /** Returns the row for a workflow's current plan and status, or empty to leave the workflow out. */
        Optional<R> rowOf(String id, P plan, WorkflowStatus status);
    }

    private View(ViewDefinition<R> definition) {
        this.definition = definition;
    }

    /**
     * Declares a view of event-sourced entities. An entity that has no events has no row.
     *
     * @param name 1 to 64 letters, digits, dots, hyphens and underscores
     * @param function returns the row for an entity's id and state, or empty to leave the entity out
     * @throws IllegalArgumentException if the name is invalid or the row class cannot be serialized
     */
    public static <E extends EventSourcedEntity<E, S, V>, S, V, R> View<R> ofEvents(
            String name, Class<E> type, Class<R> rowClass, BiFunction<String, ? super S, Optional<R>> function) {
        return new View<>(ViewDefinition.of(name, type, rowClass, function, function));
    }

    /** Declares a view of durable entities, like {@link #ofEvents}. An entity that has stored nothing has no row. */
    public static <E extends DurableEntity<E, S>, S, R> View<R> ofState(
            String name, Class<E> type, Class<R> rowClass, BiFunction<String, ? super S, Optional<R>> function) {
        return new View<>(ViewDefinition.of(name, type, rowClass, function, function));
    }

    /** Declares a view of workflows, like {@link #ofEvents}. A workflow has a row from its start until its erasure. */
    @SuppressWarnings("unchecked") // The workflow class determines the type of the plan.
    public static <W extends Workflow<W, P>, P, R> View<R> ofWorkflow(
            String name, Class<W> type, Class<R> rowClass, WorkflowFunction<? super P, R> function) {
        Objects.requireNonNull(function, "the function of a view must not be null");
        return new View<>(ViewDefinition.<StartedWorkflow, R>of(
                name,
                type,
                rowClass,
                (id, workflow) -> function.rowOf(id, (P) workflow.plan(), workflow.status()),
                function));
    }

    /**
     * Returns a view with another index. List the fields that a query compares with {@code is} or {@code in} first,
     * and then those that it sorts by, in either direction. A view has at most 8 indexes of up to 6 fields each.
     *
     * @throws IllegalArgumentException if a field is a lambda or has a type that cannot be indexed
     */
    @SafeVarargs
    @SuppressWarnings("varargs") // The array is only read.
    public final View<R> index(Field<R, ?>... fields) {
        return new View<>(definition.withIndex(List.of(fields)));
    }

    /**
     * Returns a view whose queries get only the rows in which a field equals an entry of their {@linkplain
     * ViewQuery#withContext context}, such as the tenant. A query without that entry is refused. The field must come first
     * in the indexes, as if each query began with {@code where(field).is(...)}.
     *
     * <p>A node refuses a view of an entity type that has {@code checkRequests}, unless it is restricted in this way or
     * {@linkplain #unrestricted() unrestricted}.
     *
     * @throws IllegalArgumentException if the key is not valid, or the field is a lambda
     */
    public View<R> restrictedTo(Field<R, String> field, String contextKey) {
        return new View<>(definition.withAccess(ViewAccess.restrictedTo(definition, field, contextKey)));
    }

    /** Returns a view whose rows every query may read, whatever the check of its entity type would decide. */
    public View<R> unrestricted() {
        return new View<>(definition.withAccess(ViewAccess.unrestricted()));
    }

    /**
     * Returns a view with another version; the default is 1. Raise it to build new rows before they are served.
     * Otherwise a release with another function recomputes the rows in place, and queries see both kinds meanwhile.
     */
    public View<R> version(int version) {
        return new View<>(definition.withVersion(version));
    }

    /**
     * Returns a view whose build does not keep a node from becoming ready. By default it does, so that a rolling
     * deployment waits while the previous release serves its own rows.
     */
    public View<R> buildInBackground() {
        return new View<>(definition.withBackgroundBuild());
    }

    /**
     * Returns a view whose rows depend on no setting, resource or other input besides the state and the code, so that a
     * restart without a new release does not recompute them. By default, Muster reads all entities again in the
     * background whenever the oldest node that declares the view has left, and writes the rows that have changed.
     */
    public View<R> dependsOnCodeAlone() {
        return new View<>(definition.withCodeAlone());
    }

    /** Returns the name, which appears in logs, metrics and the console. */
    public String name() {
        return definition.name();
    }

    ViewDefinition<R> definition() {
        return definition;
    }

    @Override
    public String toString() {
        return "View[" + name() + "]";
    }
}
