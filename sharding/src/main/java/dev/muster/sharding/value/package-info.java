/** Encodes single values whose types are in no entity's protocol. */
@NullMarked
package dev.muster.sharding.value;

import org.jspecify.annotations.NullMarked;
