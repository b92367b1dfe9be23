/**
 * A ticket shop that shows entities, a saga and an event consumer working together. An order holds seats for ten
 * minutes, charges the customer and sells the seats, and a consumer then delivers the tickets.
 */
@NullMarked
package dev.muster.samples.tickets;

import org.jspecify.annotations.NullMarked;
