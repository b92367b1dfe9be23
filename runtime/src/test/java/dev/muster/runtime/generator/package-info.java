/**
 * Generates random applications and workloads, runs them in an {@code ApplicationKit}, and checks them against a model
 * of Muster's guarantees.
 *
 * <p>A seed enables some {@link dev.muster.runtime.generator.Feature features}. The {@code Workload} then sends
 * requests that each stand for a random {@code Action}: a tree that describes what the handler writes, sends and
 * schedules, and where it throws. The entities only interpret these actions.
 *
 * <p>Each request, message, reminder, timer and pipe result is an {@code Input} with its own number, and each run of a
 * handler is an {@code Attempt}. An attempt writes its number, so the {@code StoreWatcher} can tell the {@code Model}
 * exactly which attempts have committed. The model never predicts an order. It checks that whatever happens is allowed,
 * and at the end that everything that had to happen did.
 *
 * <p>With group commit, a handler may see the uncommitted writes of its own instance. Its write must then commit on
 * exactly that state, and nothing that it produces may be visible before those writes have committed.
 *
 * <p>Some seeds of every generator run with a tiny memory budget. Callers may then be refused, but everything that was
 * accepted must still finish. With any budget, a node that has no work left must have released all of it.
 *
 * <p>The workflows here are plain sequences. The subpackage {@code graphs} generates the other forms.
 *
 * <p>To add a feature, add a constant to {@code Feature}, generate it in {@code ActionGenerator} or {@code Workload},
 * perform it in {@code Interpreter}, state its rules in a model, and count its unusual outcomes as a {@code RarePath}.
 */
package dev.muster.runtime.generator;
