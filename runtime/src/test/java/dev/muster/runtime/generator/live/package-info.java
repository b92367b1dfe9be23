/**
 * Generates subscribers to watches, event feeds and topics, and checks what they receive while entities write, are
 * erased, take snapshots, are passivated and move to another release. The checks compare each element with what the
 * simulated store has committed, and use none of the bookkeeping of the subscriptions.
 */
package dev.muster.runtime.generator.live;
