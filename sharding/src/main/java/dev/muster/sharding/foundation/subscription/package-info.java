/** The subscriber's side of watches, event feeds and topics. All subscribers to one source on a node share one poll. */
@NullMarked
package dev.muster.sharding.foundation.subscription;

import org.jspecify.annotations.NullMarked;
