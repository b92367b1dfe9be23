/**
 * Moves one entity type from Pekko Persistence JDBC to Muster. {@link dev.muster.samples.frompekko.PekkoAccount} is the
 * existing behavior and {@link dev.muster.samples.frompekko.BankAccount} the entity that replaces it.
 * {@link dev.muster.samples.frompekko.AccountCopy} copies the events and compares the states.
 */
@NullMarked
package dev.muster.samples.frompekko;

import org.jspecify.annotations.NullMarked;
