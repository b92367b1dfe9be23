/**
 * A ticket shop that shows entities, a saga, an event consumer and a view working together. An order holds seats for
 * ten minutes, charges the customer and sells the seats. A consumer then delivers the tickets, and the view lists the
 * orders.
 */
@NullMarked
package dev.muster.samples.tickets;

import org.jspecify.annotations.NullMarked;
