/**
 * Generates workflows with branches, loops, signals, fan-outs and children, runs them under faults with a release in
 * the middle, and checks their effects from the outside.
 *
 * <p>{@code GraphGenerator} builds one {@code Graph} for each of three levels of nesting, and {@code GraphWorkflow}
 * declares them with the public API. Every cycle in a graph contains a counter step, which increments the pass in the
 * plan. An {@code Operation}, which is one task of one workflow for one item in one pass, therefore has an identity
 * that does not depend on Muster's own pass numbers or keys.
 *
 * <p>The fake service and the receiving entities record in the {@code Ledger} what reaches them. The ledger checks each
 * arrival, and {@code OutcomeChecker} checks at the end that the remaining effects are those of one path through the
 * graph, or that all of them have been compensated. Neither predicts what the saga does next. The stored state is read
 * only to learn when a failure or an end has been committed, and what an operator would see.
 *
 * <p>To add a part, generate it in {@code GraphGenerator}, declare it in {@code GraphWorkflow}, state its rule in
 * {@code Ledger} or {@code OutcomeChecker}, and count its unusual outcomes as a {@code GraphPath}.
 */
package dev.muster.runtime.generator.graphs;
