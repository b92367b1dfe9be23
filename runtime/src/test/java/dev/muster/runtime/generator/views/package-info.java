/**
 * Generates writes, erasures, queries and releases for an event-sourced entity, a durable entity and a workflow that
 * each have a view, and runs them under injected faults. {@link dev.muster.runtime.generator.views.RowHistory} records
 * the row that each committed state should have, and the checks compare every result with that.
 */
package dev.muster.runtime.generator.views;
