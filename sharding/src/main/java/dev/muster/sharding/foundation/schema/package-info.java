/** Schemas of a release's messages and stored data, and the rules that decide whether another release can read them. */
@NullMarked
package dev.muster.sharding.foundation.schema;

import org.jspecify.annotations.NullMarked;
