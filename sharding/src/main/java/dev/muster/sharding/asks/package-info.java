/** The requests of a node that are not answered yet: their replies, their deadlines, and when they are sent again. */
@NullMarked
package dev.muster.sharding.asks;

import org.jspecify.annotations.NullMarked;
