/**
 * Active entities: mailboxes, activation, failure handling, passivation, and the sending of outbox messages and firing
 * of reminders. Nothing here depends on other nodes.
 *
 * <p>Passivation ages use counts as in G. Einziger, R. Friedman and B. Manes, "TinyLFU: A Highly Efficient Cache
 * Admission Policy", ACM Transactions on Storage 13(4), 2017.
 */
@Internal
@NullMarked
package dev.muster.sharding.core.entity;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
