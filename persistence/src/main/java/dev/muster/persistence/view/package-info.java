/** What views need from the stores: the changes of entities, and the tables that hold the rows. */
@Internal
@NullMarked
package dev.muster.persistence.view;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
