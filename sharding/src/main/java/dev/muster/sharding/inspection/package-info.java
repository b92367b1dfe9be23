/** Shows what an entity has stored as JSON, without waking the entity. */
@NullMarked
package dev.muster.sharding.inspection;

import org.jspecify.annotations.NullMarked;
