/** Entities in memory: their mailboxes, how they start, fail and leave, and the messages and reminders that they owe. Nothing here knows of other nodes. */
@NullMarked
package dev.muster.sharding.entity;

import org.jspecify.annotations.NullMarked;
