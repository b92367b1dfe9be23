/** The checks of a starting node against its store: the settings that stored data depends on, and pending work that the release could not finish. */
@NullMarked
package dev.muster.sharding.startup;

import org.jspecify.annotations.NullMarked;
