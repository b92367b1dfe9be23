package dev.muster.runtime;

/**
 * The row of one entity in a {@link View}.
 *
 * @param id the entity's id
 * @param value what the view's function has returned for it
 * @param <R> the class of the rows
 */
public record ViewRow<R>(String id, R value) {}
